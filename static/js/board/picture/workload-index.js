// @ts-check
// The lists below the queues: the workloads that an edit harms, and all of them.
import { h } from '../../dom.js';
import { showHtml } from './server-html.js';

export class WorkloadIndex {
  harmed = h('div');
  workloads = h('div');
  root = h('div', { class: 'workload-index', hidden: true }, this.harmed, this.workloads);

  /** @param {{harmed?: string, workloads?: string} | null} picture */
  draw(picture) {
    this.root.hidden = !picture?.harmed && !picture?.workloads;
    if (!picture) return;
    showHtml(this.harmed, picture.harmed);
    showHtml(this.workloads, picture.workloads);
  }
}
