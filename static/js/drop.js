// A file that is dropped on a zone becomes the file of its form.
export function takeDrops(zone, field, taken) {
  for (const kind of ['dragenter', 'dragover']) {
    zone.addEventListener(kind, (event) => { event.preventDefault(); zone.dataset.state = 'over'; });
  }
  for (const kind of ['dragleave', 'drop']) zone.addEventListener(kind, () => { delete zone.dataset.state; });
  zone.addEventListener('drop', (event) => {
    event.preventDefault();
    if (!event.dataTransfer.files.length) return;
    const error = zone.querySelector('[data-upload-error]');
    error.textContent = explainRefusal(field, event.dataTransfer);
    error.hidden = !error.textContent;
    if (error.textContent) return;
    field.files = event.dataTransfer.files;
    taken();
  });
}

function explainRefusal(field, transfer) {
  if (field.disabled) return 'Nothing was added, because the upload has already begun.';
  const folder = [...transfer.items].map((item) => item.webkitGetAsEntry()).find((entry) => entry?.isDirectory);
  return folder ? `Nothing was added, because ${folder.name} is a folder. Drop only files.` : '';
}
