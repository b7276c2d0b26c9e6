// The rows of tried changes as they come. Rows that stay are left where they are, so that whoever walks by keys is not
// thrown out of one.
import { fixRow } from './fix-row.js';

// `list`: element of the rows; `resultUrl(fix)`: the address that tries it or, without `mayTry`, compares. False if what had the focus is gone.
export function keepRows(list, shown, resultUrl, mayTry) {
  const ids = new Set(shown.map(({ id }) => id));
  const gone = [...list.children].filter(({ dataset }) => !ids.has(dataset.fix));
  const isIn = gone.some((row) => row.contains(document.activeElement));
  for (const row of gone) row.remove();
  const had = new Map([...list.children].map((row) => [row.dataset.fix, row]));
  shown.forEach((fix, at) => {
    const row = renewed(had.get(fix.id), fix, resultUrl(fix), mayTry);
    if (list.children[at] !== row) list.insertBefore(row, list.children[at] ?? null);
  });
  return !isIn;
}

function renewed(was, fix, url, mayTry) {
  const told = JSON.stringify(fix);
  was?.querySelector('.fix-do a')?.setAttribute('href', url);
  was?.querySelector('.fix-do form')?.setAttribute('action', url);
  if (was?.told === told) return was;
  const row = Object.assign(fixRow(fix, { open: was?.querySelector('.fix-more').hidden === false, url, mayTry }), { told });
  was?.replaceWith(row);
  return row;
}
