// @ts-check
// Picks nodes, a pool or a zone on the map. The text field holds the choice, and the map only shows and edits it.

/** @returns {Record<'zones' | 'pools', Record<string, string>>} */
const readSelectors = () => JSON.parse(document.getElementById('map-selectors')?.textContent ?? '{}');
let selectors = readSelectors();

/** @param {HTMLInputElement} field */
const readTerms = (field) => field.value.split(/[\s,]+/).filter(Boolean);

/**
 * Return the label selectors of a button's zone and pool. A heading has only one.
 * @param {HTMLElement} button
 */
function listSelectors({ dataset: { zone = '', pool = '' } }) {
  return [selectors.zones[zone], selectors.pools[pool]].filter(Boolean);
}

/**
 * @param {HTMLElement} button
 * @param {string[]} terms node names, or selectors that must all match
 */
function isPicked(button, terms) {
  const own = listSelectors(button);
  if (!button.dataset.node) return terms.includes(own[0]);
  return terms.includes(button.dataset.node) || (terms.length > 0 && terms.every((term) => own.includes(term)));
}

/**
 * Return the field's text after a click on a heading. A zone and a pool narrow each other.
 * @param {HTMLElement} heading
 * @param {string[]} terms
 */
function toggleGroup(heading, terms) {
  const crossing = Object.values(heading.dataset.zone ? selectors.pools : selectors.zones);
  const kept = terms.filter((term) => crossing.includes(term));
  return [...kept, ...(isPicked(heading, terms) ? [] : listSelectors(heading))].join(',');
}

/**
 * Return the field's text after a click on a node. A selector first becomes the names of its tiles.
 * If the map folds some nodes, those would be only a part of it, so the choice starts again from this node.
 * @param {HTMLElement} map
 * @param {string} name
 * @param {string[]} terms
 */
function toggleNode(map, name, terms) {
  const tiles = map.querySelector('.map-folded') ? [] : [...map.querySelectorAll('[data-node][aria-pressed="true"]')];
  const names = new Set(terms.some((term) => /[=!(/]/.test(term)) ? tiles.map((tile) => tile.getAttribute('data-node')) : terms);
  if (!names.delete(name)) names.add(name);
  return [...names].join(' ');
}

/**
 * @param {HTMLElement} map
 * @param {HTMLInputElement} field
 */
function connect(map, field) {
  const each = field.form?.elements.namedItem('each');
  const draw = () => {
    const terms = readTerms(field);
    for (const button of map.querySelectorAll('button')) button.ariaPressed = String(isPicked(button, terms));
    if (each instanceof HTMLSelectElement) each.disabled = terms.length > 0;
  };
  map.addEventListener('click', ({ target }) => {
    const button = target instanceof Element && target.closest('button');
    if (!button) return;
    const { node } = button.dataset;
    field.value = node ? toggleNode(map, node, readTerms(field)) : toggleGroup(button, readTerms(field));
    draw();
  });
  document.addEventListener('swapped', () => {
    selectors = readSelectors();
    draw();
  });
  field.addEventListener('input', draw);
  addEventListener('pageshow', draw); // Back restores the field without an input event
  draw();
}

const map = document.querySelector('[data-picks]');
const field = map?.closest('form')?.elements.namedItem(map.getAttribute('data-picks') ?? '');
if (map instanceof HTMLElement && field instanceof HTMLInputElement) connect(map, field);
