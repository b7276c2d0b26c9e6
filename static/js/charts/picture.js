// @ts-check
// A cycle's scores as a picture to keep, best node first.
import { count, plural } from '../format.js';
import { downloadImage, lookOfFile } from './plot.js';

/**
 * @typedef {{run_number: number, pod: string, winner: string, feasible: number, node_count: number, max_score: number,
 *   algorithms: {short: string, weight: number}[], rows: {names: string[], bins: number[], normalized: (number[] | null)[], totals: number[]}}} Cycle
 */

const [WIDTH, ROW, HEAD, MARGIN] = [1100, 24, 120, 16]; // px

/** @param {string} cluster @param {Cycle} cycle @param {string} format png or svg */
export function savePicture(cluster, cycle, format) {
  const { run_number: number, pod, winner, rows, max_score: most } = cycle;
  const colours = lookOfFile();
  const columns = cycle.algorithms.map((column, at) => ({ ...column, scores: rows.normalized[at] })).filter((
    { scores },
  ) => scores);
  const z = rows.names.map((_, row) => columns.map(({ scores }) => scores?.[row]));
  const names = rows.names.map((name, row) =>
    `${name === winner ? '★ ' : ''}${rows.bins[row] > 1 ? 'mean of ranks ' : ''}${name}  total ${
      count(rows.totals[row])
    } `
  );
  const buildAxis = (/** @type {string[]} */ ticktext) => ({
    ticktext,
    tickvals: ticktext.map((_, at) => at),
    ticks: '',
    showgrid: false,
    zeroline: false,
    automargin: true,
  });
  const subtitle = `${cluster}, cycle ${number}: ${plural(cycle.feasible, 'feasible node')} of ${
    count(cycle.node_count)
  }; scores after Reduce, 0 to ${most}`;
  const layout = {
    title: {
      text: winner ? `${pod} → ${winner}` : pod,
      subtitle: { text: subtitle },
      x: 0,
      xanchor: 'left',
      y: 1,
      yanchor: 'top',
      pad: { l: MARGIN, t: MARGIN },
    },
    font: { family: colours.mono, size: 12, color: colours.token('--ink') },
    margin: { r: MARGIN, t: HEAD, b: MARGIN },
    xaxis: { ...buildAxis(columns.map(({ short, weight }) => `${short}<br>×${weight}`)), side: 'top' },
    yaxis: { ...buildAxis(names), autorange: 'reversed' },
  };
  const data = [{
    type: 'heatmap',
    z,
    zmin: 0,
    zmax: most,
    colorscale: colours.heat,
    xgap: 2,
    ygap: 2,
    showscale: false,
    texttemplate: '%{z}',
    textfont: { size: 12, color: colours.token('--ink') },
  }];
  return downloadImage({ data, layout }, `${cluster}-cycle-${number}.${format}`, {
    width: WIDTH,
    height: z.length * ROW + HEAD + MARGIN,
    colours,
  });
}
