// The virtual clock.
import { h, setText } from '../dom.js';
import { clock } from '../format.js';

const MINUTE_US = 60_000_000;

class ClusterClock extends HTMLElement {
  start(store) {
    this.date = h('span', { class: 'hide-s' });
    this.hours = h('span');
    this.whole = h('span');
    this.millis = h('span', { class: 'hide-s' });
    this.replaceChildren(
      h('span', { title: store.state.cluster.start_us ? 'Virtual time since the simulation started' : 'Time in UTC' }, this.date, this.hours, this.whole, this.millis),
    );
  }

  update({ cluster }) {
    if (cluster === this.drawn) return;
    this.drawn = cluster;
    this.dataset.seq = cluster.seq;
    const text = clock(cluster.now_us, cluster.start_us);
    const split = text.indexOf(':') + 1;
    const time = text.lastIndexOf(' ') + 1; // a mirror's clock begins with the date
    setText(this.date, text.slice(0, time));
    setText(this.hours, text.slice(time, split));
    setText(this.whole, text.slice(split, -4));
    setText(this.millis, text.slice(-4));
    const young = cluster.now_us - cluster.start_us < MINUTE_US; // the milliseconds are all that moves
    this.hours.classList.toggle('hide-s', young);
    this.millis.classList.toggle('hide-s', !young);
  }
}

customElements.define('cluster-clock', ClusterClock);
