// Specimens of the cluster: tiles and the field of many nodes.
import { h } from '../dom.js';
import { nodeTile, patchTile } from '../elements/node-tile.js';
import '../elements/node-field.js';

export function nodeSections({ board }) {
  const [tile] = board.map.groups.flatMap((group) => group.tiles);
  const plain = { ...tile, verdict: undefined, lead: undefined, tie: undefined };
  const states = {
    ready: {},
    'six owners': { pods: [[1, 2], [9, 2], [17, 2], [3, 1], [11, 1], [19, 1]], pod_count: 9 },
    cordoned: { state: 'cordoned' },
    'not ready': { state: 'not_ready' },
    'over 100%': { cpu: 1.3, memory: 0.9 },
    'many pods': { pods: [[1, 12], [2, 9], [3, 8], [4, 30]], pod_count: 59 },
    empty: { pods: [], pod_count: 0, cpu: 0, memory: 0 },
  };
  return [
    {
      title: 'node-tile',
      note: 'name, status, pods by owner and requests',
      columns: 'tiles',
      specimens: Object.entries(states).map(([text, change]) => ({ text, make: () => tileOf({ ...plain, ...change }) })),
    },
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

function tileOf(tile) {
  const node = nodeTile(tile, '#');
  patchTile(node, tile, { whole: true, letters: 8 });
  return node;
}
