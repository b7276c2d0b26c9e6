// @ts-check
// Fills in the problem count of each cluster that has not been diagnosed yet, one request at a time.
import { count } from '../format.js';
import { sendRequest } from '../http.js';

for (const cell of document.querySelectorAll('[data-problems]')) {
  const response = await sendRequest(cell.getAttribute('data-problems') ?? '').catch(() => null);
  if (!response?.ok) continue;
  const { problems } = await response.json();
  cell.textContent = count(problems);
  cell.classList.toggle('no', problems > 0);
  cell.parentElement?.removeAttribute('hidden');
}
