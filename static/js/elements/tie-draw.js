// The draw among nodes that share the best total: who was in it, which lot won, with which seed; and other seeds, tried.
import { h, icon } from '../dom.js';
import { count, plural } from '../format.js';

class TieDraw extends HTMLElement {
  static aside = true;

  start(store, { base, explain }) {
    this.base = base;
    this.open = (node) => explain?.(store.state.shown ?? store.state.cycle, node);
  }

  // On the board, below the matrix; nothing where nothing was drawn.
  update({ shown, cycle: newest }) {
    const cycle = shown ?? newest;
    if (cycle === this.drawn) return;
    this.drawn = cycle;
    this.hidden = !cycle?.tie;
    if (cycle?.tie) this.replaceChildren(tieDraw(cycle, this.base, this.open));
  }
}

customElements.define('tie-draw', TieDraw);

const SHOWN = 6; // lots; of more, the first and the one that won

// `open(node)`: what a node's total is made of.
export function tieDraw(cycle, base, open) {
  const { nodes, count: all = nodes.length, drawn, seed } = cycle.tie;
  const nameOf = (at) => nodes[at] ?? (at === drawn ? cycle.winner : ''); // of many only the first are listed
  const shown = all > SHOWN ? [...new Set([0, 1, 2, 3, drawn])].filter(nameOf).sort((a, b) => a - b) : nodes.map((_, at) => at);
  const again = h('div', { class: 'tie-again', role: 'status' });
  const rest = all - shown.length;
  return h(
    'div',
    { class: 'podium-tie' },
    h(
      'div',
      { class: 'tie-draw' },
      h('div', { class: 'tie-draw-lots' }, shown.map((at) => lot(nameOf(at), at, at === drawn, open)), rest > 0 ? h('span', { class: 'dim' }, `and ${count(rest)} more`) : ''),
      h(
        'p',
        {},
        `${plural(all, 'node shares', 'nodes share')} the highest score. The random tie-break picked index `,
        h('b', { class: 'mono' }, drawn),
        '. Seed ',
        h('span', { class: 'mono' }, seed),
        ': replays give the same result, unlike a real scheduler.',
        again,
      ),
    ),
    h('button', { class: 'button', type: 'button', title: 'Preview the tie-break with a different seed', onclick: () => tryAgain(cycle, base, again) }, icon('dice'), 'Try another seed'),
  );
}

const lot = (node, at, won, open) =>
  h(
    'button',
    { class: 'tie-lot', type: 'button', 'data-state': won ? 'win' : null, title: `Score breakdown for ${node}`, onclick: () => open(node) },
    node,
    h('small', {}, `index ${at}${won ? ', selected' : ''}`),
  );

// One more seed a click, ten at most.
async function tryAgain(cycle, base, place) {
  place.draws ??= await ask(cycle, base);
  place.shown = Math.min((place.shown ?? 0) + 1, place.draws.length);
  const told = place.draws.slice(0, place.shown);
  if (!told.length) return place.replaceChildren('The tie-break could not be repeated.');
  const same = told.filter(({ node }) => node === cycle.winner).length;
  const last = told.at(-1);
  const line = ['With seed ', h('span', { class: 'mono' }, last.seed), ': index ', h('b', { class: 'mono' }, last.lot), ', ', h('code', {}, last.node), '. '];
  const sum = told.length > 1 ? `${same} of ${plural(told.length, 'other seed')} also selected ${cycle.winner}.` : 'Preview only.';
  return place.replaceChildren(...line, sum, told.length === place.draws.length ? ' Seed limit reached.' : '');
}

async function ask(cycle, base) {
  const answer = await fetch(`${base}cycles/${cycle.number}/draws.json`).catch(() => null);
  return answer?.ok ? (await answer.json()).draws : [];
}
