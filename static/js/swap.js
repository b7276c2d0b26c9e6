// A page that the server draws is asked for anew, and what differs is put in its place: parts with an id and data-swap.
// A part with a data-key is the same while its key is, whatever script made of it; what has a data-keep survives in it.
import { sendRequest } from './http.js';

// Such a request leaves the user's messages for the next page that is opened.
export const IN_BACKGROUND = { headers: { accept: 'text/html', 'x-background': '1' } };

// The page behind an address, or null.
export async function fetched(url) {
  const answer = await sendRequest(url, IN_BACKGROUND).catch(() => null);
  return answer?.ok ? new DOMParser().parseFromString(await answer.text(), 'text/html') : null;
}

// What was exchanged, and what waits because somebody is at a field in it: lists of ids.
export function swap(page) {
  const [done, waiting] = [[], []];
  for (const fresh of page.querySelectorAll('[data-swap]')) {
    const held = document.getElementById(fresh.id);
    if (!held || isSame(held, fresh)) continue;
    const isKeyed = fresh.dataset.key !== undefined;
    (isKeyed && isTyping(held) ? waiting : done).push(fresh.id);
    if (waiting.includes(fresh.id)) continue;
    fill(held, fresh);
    if (isKeyed) held.dataset.key = fresh.dataset.key;
  }
  return { done, waiting };
}

const isSame = (held, fresh) =>
  fresh.dataset.key === undefined ? held.isEqualNode(fresh) : held.dataset.key === fresh.dataset.key;

const isTyping = (held) => held.contains(document.activeElement) && document.activeElement.matches('input, select, textarea');

// The children of `fresh` in place of those of `held`; what had the focus keeps it, and what was unfolded stays so.
export function fill(held, fresh) {
  const focus = held.contains(document.activeElement) ? sameAs(document.activeElement) : null;
  for (const one of held.querySelectorAll('[data-keep]')) fresh.querySelector(`[data-keep="${CSS.escape(one.dataset.keep)}"]`)?.replaceWith(one);
  const open = [...held.querySelectorAll('details[id]')].filter((one) => fresh.querySelector(`#${CSS.escape(one.id)}`));
  for (const one of open) fresh.querySelector(`#${CSS.escape(one.id)}`).open = one.open;
  const { value } = held; // of a choice that was not sent yet
  const restoreFields = saveFields(held);
  const offsets = [...held.querySelectorAll('[role=region]')].map(({ scrollLeft, scrollTop }) => ({ left: scrollLeft, top: scrollTop }));
  held.replaceChildren(...fresh.childNodes);
  restoreFields();
  held.querySelectorAll('[role=region]').forEach((region, index) => region.scrollTo(offsets[index]));
  if (held.matches('select')) held.value = value;
  if (focus && !held.contains(document.activeElement)) (held.querySelector(focus) ?? document.querySelector('main')).focus({ preventScroll: true });
}

// Returns a function that puts what was typed or chosen in `part` into the fields that have replaced those.
function saveFields(part) {
  const fields = [...part.querySelectorAll('input:not([type=file]), textarea, select')].filter((field) => isEdited(field) && sameAs(field));
  return () => {
    for (const field of fields) {
      const successor = part.querySelector(sameAs(field));
      if (successor) successor.value = field.value;
    }
  };
}

function isEdited(field) {
  if (!field.matches('select')) return field.value !== field.defaultValue;
  return field.selectedIndex !== Math.max(0, [...field.options].findIndex((option) => option.defaultSelected));
}

function sameAs(element) {
  if (element.matches('a[href^="/"]:not([id])') && /^(\?at=\d+)?$/.test(element.search + element.hash)) {
    const path = CSS.escape(element.pathname); // the same link at another moment
    return `[href="${path}"], [href^="${path}?at="]`;
  }
  const name = ['id', 'href', 'name', 'data-copy', 'aria-label'].find((one) => element.hasAttribute(one));
  return name ? `[${name}="${CSS.escape(element.getAttribute(name))}"]` : null;
}

const LEAST_MS = 1000;

// Whether a run, or a replay of the history, is under way.
export const isPlaying = ({ past, isReplaying, cluster }) => (past ? Boolean(isReplaying) : cluster.wanted === 'running');
export const isStreaming = (state) => isPlaying(state) || (Boolean(document.documentElement.dataset.mirror) && !state.past);

// Calls `look` when another event is shown: at once after a step, and in a run or a mirror no more often than the server can
// bear. `told`: what else is worth a look.
export function follow(store, look, told = ({ seq }) => seq) {
  let known = told(store.state.cluster);
  let timer = 0;
  let took = 0;
  let ended = 0;
  let isLooking = false;
  const begin = async () => {
    known = told(store.state.cluster);
    const began = performance.now();
    isLooking = true;
    try {
      await look();
    } finally {
      ended = performance.now();
      took = ended - began;
      isLooking = false;
      later();
    }
  };
  const later = () => {
    clearTimeout(timer);
    const { state } = store;
    if (isLooking || told(state.cluster) === known) return;
    const rest = isStreaming(state) ? Math.max(LEAST_MS, 4 * took) : Math.min(LEAST_MS, took);
    timer = setTimeout(begin, ended + rest - performance.now());
  };
  store.addEventListener('change', later);
}
