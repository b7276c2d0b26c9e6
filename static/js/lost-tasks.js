// Tasks that no worker returned in time, and what to do about it: a sentence, or ''. Pure.
export function lostTasks({ note, tasks }) {
  if (!note || !tasks.some((task) => task.resent)) return '';
  return `${note} Results are not affected. If a worker has stopped, restart it with: podium worker.`;
}
