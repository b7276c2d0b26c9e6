// @ts-check
// The files of a field that takes several: each drop or choice adds to them, and a list lets the user remove one.
import { announce, h } from './dom.js';

/** @param {HTMLInputElement} field @param {HTMLElement} list @param {() => void} onChange */
export function collectFiles(field, list, onChange) {
  /** @type {File[]} */
  let chosen = [];

  /** @param {File[]} files */
  function setFiles(files) {
    chosen = files;
    const transfer = new DataTransfer();
    for (const file of files) transfer.items.add(file);
    field.files = transfer.files;
    list.replaceChildren(...files.map(buildItem));
    list.hidden = !files.length;
    announce(`${files.map((file) => file.name).join(', ') || 'No file'} selected`);
    onChange();
  }

  /** @param {File} file @param {number} index */
  function buildItem(file, index) {
    const attributes = { class: 'button button-quiet', type: 'button', 'aria-label': `Remove ${file.name}` };
    const button = h('button', attributes, 'Remove');
    button.addEventListener('click', () => {
      setFiles(chosen.toSpliced(index, 1));
      field.focus();
    });
    return h('li', { class: 'import-last' }, h('span', { class: 'mono' }, file.name), button);
  }

  const addFiles = () => setFiles([...chosen, ...field.files ?? []]);
  field.addEventListener('change', addFiles);
  // A browser restores the field after Back, and the user may have chosen before this script ran.
  addEventListener('pageshow', () => {
    if (field.files?.length) setFiles([...field.files]);
  });
  return addFiles;
}
