// The sketch of the matrix: every cell, its figure and its ring, where Plotly draws them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { colour, paint } from '../../static/js/charts/sketch.js';

const scale = [
  [0, 'white'],
  [0.5, 'grey'],
  [1, 'black'],
];

function host() {
  const drawn = [];
  const pen = {
    scale: () => {},
    measureText: (words) => ({ width: words.length * 7 }),
    fillRect: (...box) => drawn.push(['cell', pen.fillStyle, ...box]),
    fillText: (...words) => drawn.push(['text', pen.fillStyle, ...words]),
    strokeRect: (...box) => drawn.push(['ring', pen.strokeStyle, ...box.map(Math.round)]),
  };
  const children = [];
  globalThis.document = { createElement: () => ({ style: {}, getContext: () => pen }) };
  return { drawn, children, append: (child) => children.push(child), querySelector: () => children[0] ?? null };
}

const layout = {
  width: 200,
  height: 40,
  font: { size: 11, family: 'mono' },
  xaxis: { range: [-0.5, 1.5] },
  yaxis: { range: [1.5, -0.5] },
  shapes: [{ x0: -0.5, x1: 0.5, y0: -0.5, y1: 0.5, line: { color: 'blue', width: 2 } }],
};
const data = [
  { type: 'heatmap', z: [[0, null], [50, 100]], colorscale: scale, zmin: 0, zmax: 100, xgap: 2, ygap: 2, opacity: 1 },
  { type: 'scatter', mode: 'text', x: [1], y: [1], text: ['7'], textfont: { color: 'red' } },
];

test('cells, figures and rings stand where the layout puts them', () => {
  const ours = host();
  paint(ours, { data, layout });
  assert.deepEqual(ours.drawn, [
    ['cell', 'white', 1, 1, 98, 18],
    ['cell', 'grey', 1, 21, 98, 18],
    ['cell', 'black', 101, 21, 98, 18],
    ['text', 'red', '7', 150, 30],
    ['ring', 'blue', 0, 0, 100, 20],
  ]);
});

test('parts of a total stand end to end, with their figure where it has room', () => {
  const ours = host();
  const part = (color, x) => ({ type: 'bar', x, text: x.map(String), width: 1, marker: { color, line: { width: 1 } }, textfont: { color: 'ink' } });
  paint(ours, { data: [part('a', [51, 0]), part('b', [5, 25])], layout: { ...layout, width: 256, xaxis: { range: [0, 256] }, shapes: [] } });
  assert.deepEqual(ours.drawn, [
    ['cell', 'a', 0, 0, 50, 20],
    ['text', 'ink', '51', 25, 10],
    ['cell', 'b', 51, 0, 4, 20],
    ['cell', 'b', 0, 20, 24, 20],
    ['text', 'ink', '25', 12, 30],
  ]);
});

test('a second picture takes the place of the first', () => {
  const ours = host();
  paint(ours, { data, layout });
  paint(ours, { data, layout });
  assert.equal(ours.children.length, 1);
});

test('a colour is the nearest one of the scale', () => {
  assert.deepEqual(
    [-1, 0, 0.4, 0.9, 2].map((share) => colour(scale, share)),
    ['white', 'white', 'grey', 'black', 'black'],
  );
});
