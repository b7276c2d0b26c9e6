// One cycle: the sentence, then its evidence. A finished cycle never changes; an open one follows the log.
import { startTransport } from '../transport.js';
import { savePicture } from '../charts/picture.js';
import { getClusterName } from '../site.js';
import '../elements/cycle-verdict.js';
import '../elements/node-rows.js';
import '../elements/filter-funnel.js';
import '../elements/preemption-table.js';
import '../elements/weight-preview.js';
import '../elements/topology-tables.js';
import '../elements/refused-nodes.js';
import '../elements/task-gantt.js';
import '../elements/scheduler-message.js';

const PANELS =
  'cycle-verdict, node-rows, filter-funnel, preemption-table, weight-preview, topology-tables, refused-nodes, task-gantt, scheduler-message';

const server = JSON.parse(document.getElementById('state').textContent);
const { store, base } = startTransport(server, { panels: PANELS, isScripted: true, inPlace: false });

const pictures = document.querySelectorAll('[data-picture]');
for (const button of pictures) {
  button.addEventListener('click', () => {
    savePicture(getClusterName(base), store.state.cycle, button.dataset.picture);
  });
}

store.addEventListener('change', () => {
  const { cycle } = store.state;
  for (const button of pictures) button.hidden = !cycle.rows.names.length;
  document.getElementById('timings').hidden = !cycle.tasks.length;
});
