// @ts-check
// Sends the edit of one of the dock's buttons, and takes the board to its forecast or its cycle.
import { send } from '../commands.js';

/** @typedef {import('../store.js').Store} Store */
/** @typedef {{base: string, stepper: import('../stepper.js').Stepper}} Room */

const NEWS_MS = 5000; // a guess at how late the news of a large cluster can be

/**
 * Return whether the edit was made.
 * @param {Store} store @param {Room} room @param {string} selected @param {{command: string}} order
 */
export async function makeEdit(store, { base, stepper }, selected, order) {
  await stepper.queue;
  await stepper.pause();
  if (order.command.endsWith('cordon')) {
    return Boolean((await send(store, base, { ...order, node: selected.replace('node:', '') }))?.ok);
  }
  const { hidesAnswers, byPhase } = store.state;
  const leavesCycleToStep = order.command === 'schedule-one-more' && (hidesAnswers || byPhase);
  const answer = await send(store, base, { ...order, selected, stops_before: leavesCycleToStep });
  if (!answer?.ok) return false;
  if (answer.address !== base) {
    location.href = answer.cycle ? `${answer.address}cycles/${answer.cycle}/` : answer.address;
    return true;
  }
  if (answer.cycle) store.dispatch({ type: 'ui', ui: { cycleSeq: answer.seq, picked: '' } });
  await stepper.queue; // an edit in the past goes to the latest state
  if (answer.note) store.dispatch({ type: 'command', command: { error: answer.note } });
  else if (leavesCycleToStep) waitForEvent(store, answer.seq).then(() => stepper.step());
  return true;
}

/** @param {Store} store @param {number} seq */
function waitForEvent(store, seq) {
  const signal = AbortSignal.timeout(NEWS_MS);
  return new Promise((resolve) => {
    const check = () => store.state.cluster.seq >= seq && resolve(null);
    signal.addEventListener('abort', resolve);
    store.addEventListener('change', check, { signal });
    check();
  });
}
