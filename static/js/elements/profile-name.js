// The scheduler profile of the cluster, or how many there are.
import { h } from '../dom.js';

class ProfileName extends HTMLElement {
  update({ cluster }) {
    const { profiles } = cluster;
    const key = `${profiles.join(' ')} ${cluster.version_note}`;
    if (key === this.drawn || !profiles.length) return;
    this.drawn = key;
    const more = profiles.length > 1 ? ` +${profiles.length - 1}` : '';
    this.replaceChildren(h('span', { class: 'profile-first' }, `${profiles[0]}${more} `), h('span', { class: 'dim' }, `v${cluster.kube_version}`));
    this.title = `${profiles.join(', ')}. ${cluster.version_note}`;
  }
}

customElements.define('profile-name', ProfileName);
