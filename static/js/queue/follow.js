// @ts-check
// Keeps the queue page's data current. The WebSocket says that the log has grown; each request then asks for the
// moves since the diagram on the screen, so none is skipped however many messages were merged or lost.
import { then } from '../past.js';
import { read } from '../source.js';

/** @import {Store} from '../store.js' */

const [PAUSE_MS, BUSY_PAUSE_MS] = [100, 1000];

/** @param {Store} store @param {string} base */
export function followQueues(store, base) {
  let isBusy = false;

  async function catchUp() {
    const { diagram, cluster, past } = store.state;
    if (isBusy || diagram.seq === cluster.seq || (!past && diagram.seq > cluster.seq)) return;
    isBusy = true;
    const after = diagram.seq < cluster.seq ? diagram.seq : 0;
    const response = await read(then(`${base}queue/diagram.json?after=${after}`)).catch(() => null);
    const part = response?.ok ? await response.json().catch(() => null) : null;
    if (part) {
      store.dispatch({ type: 'part', part });
      await new Promise((resolve) => store.addEventListener('painted', resolve, { once: true })); // a hidden page waits here
    }
    const pause = !part || part.diagram.coverage === 'some' ? BUSY_PAUSE_MS : PAUSE_MS;
    setTimeout(() => {
      isBusy = false;
      catchUp();
    }, pause);
  }

  store.addEventListener('change', catchUp);
  catchUp();
}
