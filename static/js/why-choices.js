// Choices on the page of a pod: whose message; and the text for an issue.
import { announce } from './dom.js';
import { then } from './past.js';
import { alike, asked, setQuery } from './query.js';
import { sendRequest } from './http.js';

const FORM = 'podium-message-form';
const SHOWN_MS = 1500;

export function startChoices() {
  document.addEventListener('change', ({ target }) => target.matches('[data-forms]') && choose(target.value));
  document.addEventListener('click', (event) => {
    const link = event.target.closest('[data-copy-text]');
    if (link) copyText(event, link);
  });
  showLiked();
}

// The form of the message that was chosen last; to be called again where the page exchanged it.
export function showLiked() {
  const forms = document.querySelector('[data-forms]');
  const liked = localStorage.getItem(FORM);
  if (forms && liked && !asked().has('form') && forms.querySelector(`option[value="${CSS.escape(liked)}"]`)) show(forms, liked);
}

function choose(form) {
  localStorage.setItem(FORM, form);
  setQuery({ form });
  show(document.querySelector('[data-forms]'), form);
}

function show(select, form) {
  select.value = form;
  for (const text of document.querySelectorAll('.message [data-form]')) text.hidden = text.dataset.form !== form;
}

async function copyText(event, link) {
  event.preventDefault();
  const form = document.querySelector('[data-forms]')?.value ?? '';
  const address = new URL(then(alike(link.href, ['attempt', 'cycle', 'at'])), location.href);
  if (form) address.searchParams.set('form', form);
  const label = link.querySelector('span');
  const before = (label.dataset.before ??= label.textContent);
  try {
    const answer = await sendRequest(address);
    if (!answer.ok) throw new Error(answer.statusText);
    await navigator.clipboard.writeText(await answer.text());
    label.textContent = 'Copied';
    announce('Anonymised Markdown copied');
  } catch {
    label.textContent = 'Not copied';
    announce('The Markdown could not be copied');
  }
  setTimeout(() => {
    label.textContent = before;
  }, SHOWN_MS);
}
