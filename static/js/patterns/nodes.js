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
  const rows = [['general', 44], ['arm', 16]].map(([name, count]) => h('tr', {}, h('th', {}, name), h('td', {}, h('div', { class: 'cluster-map-cell', 'data-squares': count }))));
  const cells = names.map((_, at) => {
    if (at % 13 === 6) return { look: 'rejected', text: 'rejected' };
    return { look: 'total', share: (at % 23) / 22, text: `total ${400 + (at % 23)}` };
  });
  const field = h('node-field', {}, h('table', { class: 'cluster-map' }, h('tbody', {}, rows)));
  field.update({ names, cells, label: 'All nodes by their result in this cycle', height: 72 }, chosen);
  return field;
}
