// @ts-check
// Asks for an address again and again, such as the progress of a job.
import { QUICK_MS, sendRequest } from './http.js';

export const NO_ANSWER = 'The server does not answer. Retrying…';

/**
 * Call `show` with each answer's text, or with null if there is none, until it returns true.
 * `isRefused` tells that the address is gone or needs a login. The waits double from `firstMs` up to `everyMs`.
 * @param {string} url @param {{firstMs?: number, everyMs: number}} pace
 * @param {(text: string | null, isRefused: boolean) => boolean | void} show
 */
export async function pollAddress(url, { everyMs, firstMs = everyMs }, show) {
  for (let wait = firstMs;; wait = Math.min(2 * wait, everyMs)) {
    await new Promise((resolve) => setTimeout(resolve, wait));
    const response = await sendRequest(url, { limitMs: QUICK_MS, redirect: 'manual' }).catch(() => null);
    const text = response?.ok ? await response.text().catch(() => null) : null;
    if (show(text, response?.type === 'opaqueredirect' || [403, 404].includes(response?.status ?? 0))) return;
  }
}

/**
 * Follow a job whose page is loaded again once `show` returns true, or the job is refused.
 * @param {string} url @param {{firstMs: number, everyMs: number}} pace @param {(progress: any) => boolean | void} show gets null without an answer
 */
export async function followJob(url, pace, show) {
  await pollAddress(url, pace, (text, isRefused) => isRefused || show(parseJson(text)));
  location.reload();
}

/** A proxy may answer with a page of its own. @param {string | null} text */
function parseJson(text) {
  try {
    return JSON.parse(text ?? 'null');
  } catch {
    return null;
  }
}
