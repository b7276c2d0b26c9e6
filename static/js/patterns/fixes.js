// Specimens of what a waiting pod's list says while it has no fix to show. The server draws those of a fix.
import '../elements/fix-list.js';
import { h } from '../dom.js';

const NONE = { seq: 1284, as_it_is: '', silent: [], next: null, total: 0, fixes: [] };

export function fixSections() {
  const list = (text, show) => ({ text, make: () => specimen(show), still: true });
  return [
    {
      title: 'fix-list',
      note: 'suggested fixes, each simulated',
      wide: true,
      specimens: [
        list('looking', (one) => one.tell({ trying: 0 })),
        list('trying', (one) => one.take({ ...NONE, total: 4, next: 1 })),
        list('none found', (one) => one.take({ ...NONE, total: 4 })),
        list('no candidates', (one) => one.take(NONE)),
        list('needs no change', (one) => one.take({ ...NONE, as_it_is: 'Would be scheduled to `node-069`, one of 3 feasible nodes' })),
        list('failed', (one) => one.fail({ error: 'Could not load fixes: the server did not respond.' })),
      ],
    },
  ];
}

function specimen(show) {
  const element = h('fix-list');
  element.connectedCallback();
  show(element);
  return element;
}
