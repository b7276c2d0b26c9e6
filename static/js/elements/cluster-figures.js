// The cluster pane's summary figures, an empty zone to fill, and what the marks mean.
import { h } from '../dom.js';
import { count, percent, plural, shortResource } from '../format.js';
import { adding, mayImport } from '../origin.js';
import { CORDONED, DOWN, OVER, scale, sign } from './node-legend.js';
import { ROOT } from '../site.js';

// `foreign`: pods that no scheduler here is responsible for.
export function figures(map, foreign) {
  const free = map.largest_free;
  const stats = [
    ['Pods', count(map.pods_bound), map.pods_waiting ? `+${count(map.pods_waiting)} pending` : '', `scheduled pods, plus queued and gated pods${foreign ? `; ${plural(foreign, 'pod')} Pending for other schedulers` : ''}`],
    ['cpu', percent(map.cpu)],
    ['mem', percent(map.memory)],
  ];
  if (map.extra !== null) stats.push([shortResource(map.extra_name), percent(map.extra)]);
  if (free.node)
    stats.push(['Most free', `${free.cpu} cpu`, free.node, `Free on ${free.node}: ${free.exact}`]);
  return stats.map(([name, figure, small, title]) =>
    h(
      'div',
      { class: 'stat', title: title ?? 'requests as a percentage of allocatable' },
      h('dt', {}, name),
      h('dd', {}, figure, small ? h('small', {}, ` ${small}`) : ''),
    ),
  );
}

export const zone = () =>
  h(
    'section',
    { class: 'node-zone' },
    h(
      'header',
      { class: 'node-zone-head' },
      h('b'),
      h('span', { class: 'dim' }),
      h('span', { class: 'push mono dim' }),
    ),
    h('div'),
  );

export const noNodes = () =>
  h(
    'div',
    { class: 'empty' },
    h('h3', {}, 'This cluster has no nodes'),
    h('p', {}, mayImport() ? [h('a', { href: `${ROOT}import/` }, 'Import'), ' a cluster, or '] : null, h('a', { href: adding('node'), 'data-opens-drawer': true }, mayImport() ? 'add a node' : 'Add a node'), '.'),
  );

const TILES = ['squares: pods by owner; + means more', 'bars: cpu, then memory or extended resource', 'yellow with a left edge: 85% or more requested'];
const FULL = [{ share: 0.9, look: '', full: true }, 'nearly full'];
const LEADS = [{ share: 0.2, look: '', chosen: true }, 'chosen'];
const TIED = [{ share: 0.2, look: '', marked: true }, 'tied with it'];
const REFUSED = [{ share: 0, look: 'off' }, 'rejected'];

// What the marks of a view mean; `view`: tiles or map.
export const key = (view) =>
  view === 'map'
    ? [scale('cpu'), ...[LEADS, TIED, REFUSED, CORDONED, DOWN, FULL, OVER].map((one) => sign(...one))]
    : TILES.map((words) => h('span', {}, words));
