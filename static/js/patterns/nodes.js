// Specimens of the cluster: the field of many nodes.
import { h } from '../dom.js';
import '../elements/node-field.js';

export function nodeSections() {
  return [
    {
      title: 'node-field',
      note: 'grouped nodes with keyboard navigation',
      wide: true,
      columns: 'two',
      specimens: [
        { text: 'two groups', make: () => fieldOf('') },
        { text: 'node selected', make: () => fieldOf('node-5') },
      ],
    },
  ];
}

function fieldOf(chosen) {
  const names = Array.from({ length: 60 }, (_, at) => `node-${at}`);
  const blocks = [['general', 44, '61%'], ['arm', 16, '34%']].map(([name, count, percent]) => ({ name, count, percent, blocks: [] }));
  const share = names.map((_, at) => (at % 19 === 4 ? -1 : (at % 23) * 48));
  const state = names.map((_, at) => (at % 13 === 6 ? 1 : at % 17 === 9 ? 2 : 0)).join('');
  const field = h('node-field', { 'data-shade': 'cpu' });
  field.update({ shade: 'cpu', names, share, state, pods: names.map((_, at) => at % 9), blocks }, chosen);
  return field;
}
