// @ts-check
// Selects a moment of the lanes by a click or a drag. A line shows where that would lead, and Escape cancels it.
import { h, setProps, setText } from '../dom.js';
import { findNearest } from './figure.js';

/** @param {import('./pod-lanes.js').PodLanes} lanes @param {(seq: number, isEnd: boolean) => void} select */
export function followPointer(lanes, select) {
  const guide = h('span', { class: 'lanes-guide', hidden: true, 'aria-hidden': 'true' }, h('span'));
  let isDragging = false;
  lanes.plot.after(guide);

  const isOnTrack = (/** @type {Event} */ { target }) =>
    target instanceof Element && target.closest('.lanes-track, .lanes-ticks');
  const cancel = () => {
    isDragging = false;
    guide.hidden = true;
  };
  /** @param {PointerEvent} event */
  const locate = (event) => {
    const { left, width } = lanes.overlay.getBoundingClientRect();
    const stops = lanes.picture?.stops ?? [];
    const index = findNearest(stops, (event.clientX - left) / width);
    return { stop: stops[index], index, isEnd: index === stops.length - 1 };
  };

  lanes.addEventListener('pointerdown', (event) => {
    isDragging = !event.button && Boolean(isOnTrack(event));
    if (isDragging) lanes.setPointerCapture(event.pointerId);
  });
  lanes.addEventListener('pointermove', (event) => {
    const { stop, index } = locate(event);
    if (!stop || !(isDragging || isOnTrack(event))) return cancel();
    const row = [...lanes.rows.children].findIndex((child) => child.contains(event.target));
    const bands = (lanes.picture?.lanes[row]?.bands ?? []).filter(({ counts }) => counts[index]);
    setProps(guide, { hidden: false, style: `--x: ${stop[0]}`, 'data-flipped': stop[0] > 0.5 });
    setText(guide.firstChild, [stop[2], ...bands.map(({ name, counts }) => `${counts[index]} ${name}`)].join(' · '));
  });
  lanes.addEventListener('pointerup', (event) => {
    const { stop, isEnd } = locate(event);
    if (isDragging && stop) select(stop[1], isEnd);
    cancel();
  });
  lanes.addEventListener('pointerleave', cancel);
  lanes.addEventListener('pointercancel', cancel);
  document.addEventListener('keydown', ({ key }) => key === 'Escape' && cancel());
  lanes.flags.addEventListener(
    'click',
    (/** @type {any} */ { target }) => target.dataset.seq && select(Number(target.dataset.seq), false),
  );
}
