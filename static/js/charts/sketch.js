// A figure of the matrix on a canvas, as Plotly draws it but at a fraction of the cost: while the browser still reads the
// charts' code, which takes it a second, and while a run brings several figures a second.
import { placeOf } from './heatmap-layout.js';

export function paint(host, { data, layout }) {
  let canvas = host.querySelector('canvas.plot-sketch');
  if (!canvas) {
    canvas = document.createElement('canvas');
    canvas.className = 'plot-sketch';
    host.append(canvas);
  }
  const { width, height } = layout;
  const fine = globalThis.devicePixelRatio || 1;
  Object.assign(canvas, { width: Math.round(width * fine), height: Math.round(height * fine) });
  Object.assign(canvas.style, { width: `${width}px`, height: `${height}px` });
  const pen = canvas.getContext('2d');
  pen.scale(fine, fine);
  const place = placeOf(layout);
  Object.assign(pen, { font: `${layout.font.size}px ${layout.font.family}`, textAlign: 'center', textBaseline: 'middle' });
  const ends = []; // of the stacked bars so far, by row
  for (const trace of data) {
    if (trace.type === 'heatmap') cells(pen, trace, place);
    else if (trace.type === 'bar') bars(pen, trace, place, ends);
    else if (trace.mode === 'text') figures(pen, trace, place);
  }
  for (const ring of layout.shapes) outline(pen, ring, place);
}

export const wipe = (host) => host.querySelector('canvas.plot-sketch')?.remove();

function cells(pen, { z, colorscale, zmin, zmax, xgap, ygap, opacity }, place) {
  pen.globalAlpha = opacity;
  z.forEach((line, y) =>
    line.forEach((value, x) => {
      if (value === null) return;
      const [at, top] = [place.x(x - 0.5), place.y(y - 0.5)];
      pen.fillStyle = colour(colorscale, (value - zmin) / (zmax - zmin));
      pen.fillRect(
        at + xgap / 2,
        top + ygap / 2,
        place.x(x + 0.5) - at - xgap,
        place.y(y + 0.5) - top - ygap,
      );
    }),
  );
  pen.globalAlpha = 1;
}

export const colour = (scale, share) => scale[Math.round(Math.min(1, Math.max(0, share)) * (scale.length - 1))][1];

function figures(pen, { x, y, text, textfont }, place) {
  pen.fillStyle = textfont.color;
  text.forEach((words, at) => pen.fillText(words, place.x(x[at]), place.y(y[at])));
}

function bars(pen, { x, text, width, marker, textfont }, place, ends) {
  x.forEach((value, y) => {
    const begin = ends[y] ?? 0;
    ends[y] = begin + value;
    if (!value) return;
    const [left, top] = [place.x(begin), place.y(y - width / 2)];
    const [long, high] = [place.x(ends[y]) - left - marker.line.width, place.y(y + width / 2) - top];
    pen.fillStyle = marker.color;
    pen.fillRect(left, top, long, high);
    pen.fillStyle = textfont.color;
    if (text && pen.measureText(text[y]).width < long) pen.fillText(text[y], left + long / 2, top + high / 2);
  });
}

function outline(pen, { x0, x1, y0, y1, line }, place) {
  Object.assign(pen, { strokeStyle: line.color, lineWidth: line.width });
  pen.strokeRect(place.x(x0), place.y(y0), place.x(x1) - place.x(x0), place.y(y1) - place.y(y0));
}
