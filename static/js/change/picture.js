// @ts-check
// What the board shows between cycles, beside or in place of the rows: a large cluster's nodes, and the harmed workloads.
import { isSaved } from '../address.js';
import { h, sentence, setProps } from '../dom.js';
import { hasForecast } from '../forecast.js';
import { morph, morphInert } from '../morph.js';
import { isStreaming } from '../swap.js';
import { MAX_ROWS } from './loader.js';
import { buildColumns, buildLegend, chooseWords, keepPresent } from './zones.js';

/** @typedef {import('./types.js').EditPicture} EditPicture */
/** @typedef {import('../rows/types.js').RowsView} RowsView */

const MAX_ZONED = 48; // as in dashboard/rows/edit_picture.py
const MAX_CHANGES = 4;

/** Return the picture for a view that is no cycle. That of another moment stays until its own has come. @param {any} state @returns {EditPicture | null} */
export function getEditPicture(state) {
  const { editPicture: picture, map, ui, hidesAnswers } = state;
  if (!map || ui.picked) return null;
  if (ui.find?.trim() && map.node_count > MAX_ROWS && !hasForecast(state)) return null;
  const isZoned = map.node_count > MAX_ROWS && map.node_count <= MAX_ZONED;
  if (!picture || (picture.moment === 'forecast' && (hidesAnswers || picture.seq !== state.cluster.seq))) return isZoned ? { seq: 0, is_zoned: true } : null;
  if (isStreaming(state) && map.node_count <= MAX_ROWS) return null;
  if (!hidesAnswers) return picture;
  return picture.is_zoned ? { ...picture, moment: '', harmed: '' } : null;
}

export class EditPictureView {
  /** @type {unknown[]} */ inputs = [];
  html = '';
  legend = h('p', { class: 'zones-legend' });
  zones = h('div', { class: 'zones' });
  harmed = h('div', { class: 'board-harmed' });
  changes = h('dl', { class: 'rows-summary' });
  root = h('div', { class: 'edit-picture', hidden: true }, this.legend, this.zones, this.harmed, this.changes);

  /** @param {EditPicture | null} picture @param {RowsView} view the step's own rows @param {any} state @param {string} base */
  draw(picture, view, state, base) {
    const hasNodes = Boolean(picture?.nodes || picture?.is_zoned);
    setProps(this.root, { hidden: !hasNodes && !picture?.harmed, 'data-moment': picture?.moment, 'aria-busy': picture && String(picture.seq !== state.cluster.seq) });
    const inputs = [picture?.nodes, picture?.moment, picture?.harmed, picture && view, state.hidesAnswers];
    if (inputs.every((input, at) => input === this.inputs[at])) return;
    this.inputs = inputs;
    const showsStep = hasNodes && picture?.moment !== 'forecast' && picture?.moment !== 'ended';
    const listed = view.nodes.filter(({ change }) => change);
    const stepped = showsStep && listed.length === view.changed_nodes ? listed : []; // some of them would pass for all
    this.drawNodes(picture, new Set(stepped.map(({ name }) => name)), state, base);
    this.drawHarmed(picture?.harmed ?? '');
    const ofNodes = stepped.length > MAX_CHANGES ? [] : stepped.map(({ name, short = name, change = '' }) => ({ subject: `\`${short}\``, text: change }));
    const changes = showsStep ? [...ofNodes, ...(view.changes ?? [])] : [];
    morph(this.changes, ...changes.flatMap(({ subject, text }) => [h('dt', {}, sentence(subject)), h('dd', {}, sentence(text))]));
  }

  /** @param {EditPicture | null} picture @param {Set<string>} stepped @param {any} state @param {string} base */
  drawNodes(picture, stepped, state, base) {
    const { scale = [], columns: compared = [] } = picture?.nodes ?? {};
    const columns = state.hidesAnswers ? compared.map((sections) => sections.map(keepPresent)) : compared;
    const words = chooseWords(picture?.moment);
    const present = new Set(state.map && columns.length ? state.map.groups.flatMap((/** @type {any} */ { tiles }) => tiles.map((/** @type {any} */ { name }) => name)) : []);
    const query = state.past ? `?at=${state.cluster.seq}` : '';
    const locate = (/** @type {{name: string}} */ { name }) => (!isSaved && present.has(name) ? `${base}nodes/${encodeURIComponent(name)}/${query}` : null);
    const lines = columns.flat().flatMap((section) => section.lines);
    morphInert(this.zones, ...buildColumns(columns, { words, scale, stepped, locate }));
    morphInert(this.legend, ...(lines.length ? buildLegend(lines, words) : []));
  }

  /** A fold that the user has opened stays open. @param {string} html the server's, which has escaped all names */
  drawHarmed(html) {
    if (html === this.html) return;
    this.html = html;
    const { body } = new DOMParser().parseFromString(html, 'text/html');
    const folds = this.harmed.querySelectorAll('details');
    body.querySelectorAll('details').forEach((fold, at) => fold.toggleAttribute('open', Boolean(folds[at]?.open)));
    morphInert(this.harmed, ...body.children);
  }
}
