// The page of a node: it follows the news; what can be copied there, and how the node was scored lately.
import { startCopying } from '../copy.js';
import { startFolds } from '../folds.js';
import { offer } from '../keys.js';
import { showLately } from '../lately.js';
import { followPage, refreshPage } from '../page-refresh.js';
import { isStreaming } from '../swap.js';
import { startTransport } from '../transport.js';

startCopying();
startFolds();
showLately();
const scores = document.querySelector('[data-tab=scores]');
scores.addEventListener('toggle', () => showLately(scores));
for (const { dataset } of document.querySelectorAll('[data-act]')) {
  offer(dataset.act, () => document.querySelector(`[data-act="${CSS.escape(dataset.act)}"]`)?.click()); // news may have put another in its place
}

const { store } = startTransport();
followPage(async () => {
  await refreshPage();
  if (!isStreaming(store.state)) await showLately();
});
