// A finished cycle that cannot be computed again: its end is known, who refused which node is not.
import { h } from '../dom.js';

export const gone = (why) =>
  h(
    'div',
    { class: 'empty' },
    h('h3', {}, 'Details unavailable'),
    h('p', {}, 'The log stores only the result of a cycle. Plugin details are recomputed for this page. ', why),
  );
