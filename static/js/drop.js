// Files that are dropped on a zone, or elsewhere on its form, become the files of its field.
export function takeDrops(zone, field, taken) {
  const listen = (kind, handle) => field.form.addEventListener(kind, (event) => {
    const isForOtherField = event.target !== field && event.target.type === 'file';
    if (event.dataTransfer.types.includes('Files') && !isForOtherField) handle(event);
  }, { capture: true });
  for (const kind of ['dragenter', 'dragover']) {
    listen(kind, (event) => { event.preventDefault(); zone.dataset.state = 'over'; });
  }
  for (const kind of ['dragleave', 'drop']) listen(kind, () => { delete zone.dataset.state; });
  listen('drop', (event) => {
    event.preventDefault();
    if (!event.dataTransfer.files.length) return;
    const error = zone.querySelector('[data-upload-error]');
    error.textContent = explainRefusal(field, event.dataTransfer);
    error.hidden = !error.textContent;
    if (error.textContent) {
      error.scrollIntoView({ block: 'center' });
      return;
    }
    field.files = event.dataTransfer.files;
    taken();
  });
}

function explainRefusal(field, transfer) {
  if (field.disabled) return 'Nothing was added, because the upload has already begun.';
  const folder = [...transfer.items].map((item) => item.webkitGetAsEntry()).find((entry) => entry?.isDirectory);
  return folder ? `Nothing was added, because ${folder.name} is a folder. Drop only files.` : '';
}
