// The page of a pod: its attempt as rows, what can be copied, what is chosen kept in the address; it follows the news.
import { announce } from '../dom.js';
import { startCopying } from '../copy.js';
import { startDryRun } from '../dry-run.js';
import { startFolds } from '../folds.js';
import { showLiked, startChoices } from '../why-choices.js';
import { setQuery } from '../query.js';
import { followPage, showPage } from '../page-refresh.js';
import { running } from '../transport.js';
import '../elements/pod-attempt.js';
import '../elements/topology-tables.js';
import '../elements/refused-nodes.js';
import '../elements/pod-story.js';
import '../elements/fix-list.js';

let waits = false; // evidence that changed while somebody was at a field in it

function show(page) {
  const { done, waiting } = showPage(page);
  waits = waiting.length > 0;
  showLiked();
  if (done.includes('p-evidence')) announce(document.getElementById('p-sentence').textContent, document.getElementById('p-sentence'));
}

const readResult = () => [...document.querySelectorAll('#p-sentence, #p-diagnosis dd')].map((one) => one.textContent).join(' ');

// Only once the page knows that the pod still waits are changes tried anew for it.
async function refresh() {
  await look();
  await document.querySelector('pod-attempt')?.load();
  document.querySelector('fix-list')?.update((await running).store.state);
}

// Another attempt is shown in place, so that its arrow keeps the focus.
document.addEventListener('click', (event) => {
  const link = event.target.closest('a[data-attempt][href]');
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const menu = link.closest('details');
  if (menu) menu.open = false;
  menu?.firstElementChild.focus();
  setQuery(Object.fromEntries(['attempt', 'cycle', 'forecast'].map((name) => [name, new URL(link.href).searchParams.get(name)])));
  refresh();
});
document.addEventListener('focusout', () => waits && setTimeout(refresh));

startCopying();
startFolds();
startChoices();
const look = startDryRun(show, readResult);
await running;
followPage(refresh);
