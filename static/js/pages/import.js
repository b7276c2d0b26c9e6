// The import page: drop a file, see it being sent. Without this script the form works as any form does.
import { collectFiles } from '../chosen-files.js';
import { startCopying } from '../copy.js';
import { setMeter } from '../dom.js';
import { takeDrops } from '../drop.js';
import { uploadForm } from '../http.js';

const MIB = 1 << 20;
const form = document.querySelector('[data-import-form]');
const zone = form.querySelector('[data-drop-zone]');
const file = form.elements.file;
const name = form.elements.name;
const unproposed = name.placeholder;

startCopying();
propose();

takeDrops(zone, file, collectFiles(file, form.querySelector('[data-chosen-files]'), () => {
  propose();
  showImportButton();
}));
form.addEventListener('change', propose);

function showImportButton() {
  form.querySelector('.import-name').scrollIntoView({ block: 'nearest' });
}

function propose() {
  const { anonymise, context } = form.elements;
  const source = anonymise.checked ? 'anonymous' : context?.value || file.files[0]?.name || '';
  const stem = source.split('/').at(-1).split('.')[0].toLowerCase();
  const proposed = stem.replace(/[^a-z0-9]+/g, '-').replace(/^-+|-+$/g, '').slice(0, 55) || 'cluster';
  name.placeholder = source ? proposed : unproposed;
}

form.addEventListener('submit', (event) => {
  if (!file.files.length) return;
  event.preventDefault();
  send();
});

addEventListener('pageshow', (event) => {
  if (event.persisted) working(false);
  if (form.elements.text.value) form.elements.text.closest('details').open = true;
});

function send() {
  uploadForm(form, shown).then(answered, () => failed('The connection was lost. Try again.'));
  working(true);
}

function answered({ status, answer }) {
  if (answer?.ok) location.href = `${answer.url}?open=board`;
  else if (answer?.is_page) {
    working(false);
    form.submit(); // the file has only messages, whose answer is a page
  } else if (status === 413) failed('This upload is too large for this server. Compress it with gzip.');
  else if (answer?.errors) failed(Object.values(answer.errors).flat().map((error) => error.message).join(' '));
  else failed(answer?.error ?? 'Upload failed. Reload the page and try again.');
}

function shown(loaded, total) {
  const text = form.querySelector('[data-upload-text]');
  text.textContent = loaded < total
    ? `Uploading: ${(loaded / MIB).toFixed(1)} of ${(total / MIB).toFixed(1)} MiB` : 'Upload complete. Saving…';
  setMeter(form.querySelector('[data-upload] svg'), total ? loaded / total : 0, 'm-acc');
}

function working(on) {
  form.querySelector('[data-upload]').hidden = !on;
  form.querySelector('[data-upload-error]').hidden = true;
  for (const button of form.querySelectorAll('[type=submit]')) button.disabled = on;
  for (const control of [file, ...form.querySelectorAll('[data-chosen-files] button')]) control.disabled = on;
  zone.scrollIntoView({ block: 'nearest' });
}

function failed(sentence) {
  working(false);
  const place = form.querySelector('[data-upload-error]');
  place.textContent = sentence;
  place.hidden = false;
}
