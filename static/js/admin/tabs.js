// Rows and YAML are two panels of one form. Before the other one opens, the server brings it in step (nothing is saved).
import { postForm, request, serializeInput } from './requests.js';

const form = () => document.querySelector('#content-main form');
let sent = '';

const written = () => serializeInput(form());

export function startTabs() {
  const tabs = form()?.querySelector('[data-tabs]');
  if (!tabs) return;
  tabs.hidden = false;
  tabs.addEventListener('keydown', (event) => {
    if (event.key !== 'ArrowLeft' && event.key !== 'ArrowRight') return;
    const other = [...tabs.querySelectorAll('[role=tab]')].find((tab) => tab !== document.activeElement);
    other.click();
  });
  const faulty = form().querySelector('[data-panel=yaml][data-fault]') && !form().querySelector('[data-panel=rows] .errorlist');
  const unread = form().querySelector('[data-unread]')?.dataset.unread;
  select(unread ?? (faulty ? 'yaml' : form().querySelector('[data-tab]').value));
  sent = unread ? '' : written();
}

export async function openTab(name, restart) {
  if (form().querySelector('[data-tab]').value === name) return;
  const opens = written() === sent || (await inStep(name, restart));
  if (opens) select(name);
  form()?.querySelector('[data-tab-of][aria-selected=true]').focus(); // the form may have been drawn anew
}

// Replaces the form with the one at `url`, unless the user types in the meantime.
export async function redraft(url, restart) {
  const input = written();
  const html = await request(url).then((response) => response.text()).catch(() => '');
  const drawn = new DOMParser().parseFromString(html, 'text/html').querySelector('#content-main form');
  if (!drawn || written() !== input) return;
  form().replaceWith(document.adoptNode(drawn));
  restart();
  form().elements.cluster.focus();
}

function select(name) {
  form().querySelector('[data-tab]').value = name;
  for (const tab of form().querySelectorAll('[data-tab-of]')) {
    const chosen = tab.dataset.tabOf === name;
    tab.setAttribute('aria-selected', chosen);
    tab.tabIndex = chosen ? 0 : -1;
  }
  for (const panel of form().querySelectorAll('[data-panel]')) panel.hidden = panel.dataset.panel !== name;
}

// Whether the form has been drawn anew. A mistake that keeps one side from being read stays where it is, and is told.
async function inStep(name, restart) {
  const [asked, input] = [form(), written()];
  const note = form().querySelector('[data-tabs-note]');
  try {
    const answer = await postForm(asked, { _check: '1', tab: name });
    const drawn = new DOMParser().parseFromString(await answer.text(), 'text/html').querySelector('#content-main form');
    if (!drawn) throw new Error('The server sent no form.');
    if (!asked.isConnected) return false;
    if (written() !== input) return inStep(name, restart);
    const unread = drawn.querySelector('[data-unread]')?.dataset.unread;
    form().replaceWith(document.adoptNode(drawn));
    restart();
    return !unread;
  } catch (error) {
    note.textContent = `${error.message} Your edits are kept. Try again.`;
    return false;
  }
}
