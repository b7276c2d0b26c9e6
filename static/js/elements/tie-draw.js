// The draw among nodes that share the best total: which won, with which seed; and other seeds, tried.
import { h, icon } from '../dom.js';
import { plural } from '../format.js';
import { getPreview } from '../weights.js';

class TieDraw extends HTMLElement {
  static aside = true;

  start(store, { base }) {
    this.base = base;
  }

  // On the board, below the matrix; nothing where nothing was drawn, as in a preview.
  update(state) {
    const cycle = state.cycle;
    this.hidden = !cycle?.tie || Boolean(getPreview(state));
    if (this.hidden || cycle === this.drawn) return;
    this.drawn = cycle;
    const again = h('div', { class: 'tie-again', role: 'status' });
    const title = `Seed ${cycle.tie.seed}: replays give the same result, unlike a real scheduler`;
    this.replaceChildren(
      icon('dice'),
      h('p', { title }, h('b', {}, 'Tie-break: '), h('code', {}, cycle.winner), ` was drawn from ${plural(cycle.tie.count, 'node')}.`),
      h('button', { class: 'mr-link', type: 'button', onclick: () => tryAgain(cycle, this.base, again) }, 'Try another seed'),
      again,
    );
  }
}

customElements.define('tie-draw', TieDraw);

// One more seed a click, ten at most.
async function tryAgain(cycle, base, place) {
  place.draws ??= await ask(cycle, base);
  place.shown = Math.min((place.shown ?? 0) + 1, place.draws.length);
  const told = place.draws.slice(0, place.shown);
  if (!told.length) return place.replaceChildren('The tie-break could not be repeated.');
  const same = told.filter(({ node }) => node === cycle.winner).length;
  const last = told.at(-1);
  const line = ['With seed ', h('span', { class: 'mono' }, last.seed), ': ', h('code', {}, last.node), '. '];
  const sum = told.length > 1 ? `${same} of ${plural(told.length, 'other seed')} also selected ${cycle.winner}.` : 'Preview only.';
  return place.replaceChildren(...line, sum, told.length === place.draws.length ? ' Seed limit reached.' : '');
}

async function ask(cycle, base) {
  const answer = await fetch(`${base}cycles/${cycle.number}/draws.json`).catch(() => null);
  return answer?.ok ? (await answer.json()).draws : [];
}
