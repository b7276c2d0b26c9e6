// @ts-check
// <plot-chart data-figure>: has Plotly draw a chart that the server laid out. Its SVG holds the place until then.
import { drawWhole, token } from '../charts/plot.js';

const FAINT = 0.35;

/**
 * Resolve a colour such as "--ok-mark" or "--ok-mark faint", and leave other values alone.
 * @param {string} _key
 * @param {unknown} value
 */
function resolveColour(_key, value) {
  if (typeof value !== 'string' || !value.startsWith('--')) return value;
  const [name, isFaint] = value.split(' ');
  return isFaint ? token(name).replace('rgb(', 'rgba(').replace(')', `, ${FAINT})`) : token(name);
}

class PlotChart extends HTMLElement {
  static observedAttributes = ['data-figure'];

  #host = Object.assign(document.createElement('div'), { className: 'chart-plot', ariaHidden: 'true' });
  #observer = new ResizeObserver(() => this.#draw());
  #redraw = () => this.#draw();

  connectedCallback() {
    this.#observer.observe(this);
    document.addEventListener('themechange', this.#redraw);
  }

  disconnectedCallback() {
    this.#observer.disconnect();
    document.removeEventListener('themechange', this.#redraw);
  }

  /**
   * @param {string} _name
   * @param {string | null} old
   */
  attributeChangedCallback(_name, old) {
    if (old !== null) this.#draw();
  }

  async #draw() {
    if (!this.dataset.figure || !this.clientWidth) return;
    const { data, height } = JSON.parse(this.dataset.figure, resolveColour);
    const layout = {
      width: this.clientWidth,
      height,
      margin: { l: 0, r: 0, t: 0, b: 0 },
      xaxis: { visible: false, range: [0, 100] },
      yaxis: { visible: false, range: [height, 0] },
      barmode: 'overlay',
      showlegend: false,
      paper_bgcolor: 'rgba(0, 0, 0, 0)',
      plot_bgcolor: 'rgba(0, 0, 0, 0)',
    };
    if (!this.#host.isConnected) this.prepend(this.#host);
    const isDrawn = await drawWhole(this.#host, { data, layout }).then(() => true, () => false);
    this.toggleAttribute('data-drawn', isDrawn); // without Plotly, the SVG stays
  }
}

customElements.define('plot-chart', PlotChart);
