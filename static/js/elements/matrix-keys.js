// The keys of the score matrix.
import { bind, tell } from '../keys.js';
import { LAYERS } from './matrix-tools.js';

// `ui(change)` tells the store.
export function bindKeys(matrix, ui) {
  LAYERS.forEach(([layer, text], at) => bind(String(at + 1), `layer: ${text.toLowerCase()}`, () => ui({ layer })));
  bind('T', 'heatmap or table', () => ui({ view: matrix.store.state.ui.view === 'table' ? 'heatmap' : 'table' }));
  bind('M', 'focus the score matrix', () => matrix.spot().focus());
  tell('↑ ↓ ← →', 'in the matrix: move between cells; Home and End move within a row');
  tell('Enter', 'in the matrix: explain the score or total');
  tell('Esc', 'close the panel or leave the matrix');
  bind('F', 'find a node in the matrix', () => matrix.tools.find.focus());
}
