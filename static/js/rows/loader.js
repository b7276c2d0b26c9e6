// @ts-check
// Fetches the rows that a page's state lacks, one request at a time: during a run, the moments in between are skipped.
import { read } from '../source.js';

export class RowsLoader {
  /** @type {{url: string, subject: string, view: import('./types.js').RowsView | null, hasFailed: boolean} | null} */ answer =
    null;
  isLoading = false;

  /** @param {() => void} onLoad */
  constructor(onLoad) {
    this.onLoad = onLoad;
  }

  /** Return the view at `url`. Until it arrives, return the last one about the same subject, if any. @param {string} url @param {string} subject */
  get(url, subject) {
    if (url !== this.answer?.url && !this.isLoading) this.load(url, subject);
    return this.answer?.subject === subject ? this.answer.view : null;
  }

  /** @param {string} url @param {string} subject */
  async load(url, subject) {
    this.isLoading = true;
    const view = await read(url).then((response) => (response.ok ? response.json() : undefined)).catch(() => undefined);
    this.isLoading = false;
    this.answer = { url, subject, view: view ?? null, hasFailed: view === undefined };
    this.onLoad();
  }
}
