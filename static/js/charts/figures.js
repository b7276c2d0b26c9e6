// The figures in the cells, written over Plotly's heatmap. Plotly would measure each of them, which at a hundred nodes
// takes it longer than all the rest of a step.
import { keyed, s, setProps, setText } from '../dom.js';
import { placeOf } from './heatmap-layout.js';

export const isText = (trace) => trace.mode === 'text';

export function write(host, { data, layout }) {
  const sheet = host.querySelector('.plot-figures') ?? host.appendChild(s('svg', { class: 'plot-figures' }));
  setProps(sheet, { width: '100%', height: layout.height, 'font-size': layout.font.size });
  const place = placeOf({ ...layout, width: 100 }); // in per cent, for paper of any width
  const cells = data
    .filter(isText)
    .flatMap(({ x, y, text, textfont }) => text.map((words, at) => ({ words, x: place.x(x[at]), y: place.y(y[at]), fill: textfont.color })))
    .sort((a, b) => a.y - b.y || a.x - b.x); // a cell keeps its node, and often its figure
  const patch = (node, { words, x, y, fill }) => {
    setProps(node, { x: `${x.toFixed(2)}%`, y, fill });
    setText(node, words);
  };
  keyed(sheet, cells, (_, at) => at, () => s('text'), patch);
}
