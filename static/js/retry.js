// @ts-check
// Requests that the server may refuse while it is busy with other simulations.
import { read } from './source.js';

const MAX_ATTEMPTS = 6;

/**
 * Fetch, and wait as the server asks while it answers 429.
 * @param {string | URL} url
 * @param {RequestInit} [options]
 * @returns {Promise<Response>}
 */
export async function fetchWithRetry(url, options) {
  for (let attempt = 1;; attempt += 1) {
    const response = await read(url, options);
    if (response.status !== 429 || attempt === MAX_ATTEMPTS) return response;
    const seconds = Number(response.headers.get('retry-after')) || 1;
    await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  }
}
