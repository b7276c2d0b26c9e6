// @ts-check
// The geometry of the lanes on a linear scale: their segments, the marks and the ticks. Pure.
import { clock, count, SECOND } from '../format.js';

/** @import {Flag, Lane} from '../schemas.d.ts' */
/** @typedef {[start: number, end: number]} Span */
/** @typedef {{start: number, end: number, shades: [string, number][], label: string, title: string}} Segment */

const LEAST_PX = 2; // of a segment
const MOST_SHIFTS = 3; // of that width
const LEAST_SHARE = 0.12; // of a band in a stack
const LETTER_PX = 5.5;
const TICK_PX = 72;
const NUMBER_PX = 18; // an edit's mark
const MINUTE = 60 * SECOND;
const DAY = 1440 * MINUTE;
const STEPS = [
  ...[1, 2, 5, 10, 20, 50, 100, 250, 500].map((ms) => ms * 1000),
  ...[1, 2, 5, 10, 30].map((seconds) => seconds * SECOND),
  ...[1, 2, 5, 10, 30, 60, 120, 360, 720].map((minutes) => minutes * MINUTE),
];

/** Format a time briefly, such as "0.25 s", "2 min" or "5:30". A mirror's is the time of day. @param {number} us */
export function formatTime(us) {
  if (us < MINUTE) return us ? `${Math.floor(us / 1000) / 1000} s` : '0';
  const text = clock(us, 0).replace(/\.?0*$/, '');
  if (text.includes(' ')) return text.replace(/^.* /, '');
  return us % MINUTE || us > 60 * MINUTE ? text.replace(/^(00:)?0?/, '') : `${us / MINUTE} min`;
}

/** Return the round times that have room. @param {Span} span @param {number} width */
export function listTicks([start, end], width) {
  const least = (end - start) * TICK_PX / width;
  const step = STEPS.find((one) => one >= least) ?? Math.ceil(least / DAY) * DAY;
  const first = Math.max(0, Math.ceil((start - least / 100) / step));
  return Array.from({ length: Math.floor((end - least / 4) / step) - first + 1 }, (_, index) => (first + index) * step);
}

/** @param {Lane} lane @param {number} until @returns {Segment[]} */
function listStacks({ times = [], bands = [], labels }, until) {
  const columns = times.map((_, at) => bands.filter(({ counts }) => counts[at]));
  const peak = Math.max(...columns.map((present, at) => present.reduce((sum, { counts }) => sum + counts[at], 0)));
  return columns.flatMap((present, at) => {
    const shares = present.map(({ counts }) => Math.max(LEAST_SHARE, counts[at] / peak));
    const total = Math.max(1, shares.reduce((sum, share) => sum + share, 0));
    const words = present.map(({ name, counts }) => `${count(counts[at])} ${name}`);
    const stack = {
      start: times[at],
      end: times[at + 1] ?? until,
      shades: present.map(({ shade }, index) => /** @type {[string, number]} */ ([shade, shares[index] / total])),
      label: labels?.[at] ?? words.slice(words.length > 1 && present[0].shade === 'bound' ? 1 : 0).join(', '),
      title: `${formatTime(times[at])}: ${words.join(', ')}`,
    };
    return present.length ? [stack] : [];
  });
}

/**
 * Return a lane's segments within a span. Short ones that would cover each other move aside a little, or are left out.
 * @param {Lane} lane @param {number} until @param {Span} span @param {number} width
 */
export function listSegments(lane, until, [start, end], width) {
  const least = LEAST_PX * (end - start) / width;
  /** @type {Segment[]} */
  const all = lane.bars?.map(({ shade, ...bar }) => ({ end: until, ...bar, shades: [[shade, 1]] })) ??
    listStacks(lane, until);
  let covered = -Infinity;
  return all.flatMap((segment) => {
    const isShort = segment.end - segment.start < least;
    const from = isShort ? Math.max(segment.start, covered) : segment.start;
    if (segment.end < start || from > end || from - segment.start > (lane.bars ? MOST_SHIFTS * least : 0)) return [];
    if (isShort) covered = from + least;
    const shown = { start: Math.max(from, start), end: Math.min(Math.max(from, segment.end), end) };
    const hasRoom =
      (shown.end - shown.start) / least * LEAST_PX >= LETTER_PX * (Math.min(segment.label.length, 16) + 1);
    return [{ ...segment, ...shown, isShort, label: hasRoom ? segment.label : '' }];
  });
}

/**
 * Return the marks within a span. Edits that would cover each other share the last one's mark, and hide other marks.
 * @param {Flag[]} flags @param {Span} span @param {number} width
 */
export function gatherFlags(flags, [start, end], width) {
  /** @type {(Flag & {numbers: number[]})[]} */ const gathered = [];
  for (const flag of flags.filter(({ at }) => at >= start && at <= end)) {
    const last = gathered.at(-1);
    const isCovered = last?.number && (flag.at - last.at) * width / (end - start) < NUMBER_PX;
    if (!isCovered) gathered.push({ ...flag, numbers: flag.number ? [flag.number] : [] });
    else if (flag.number) gathered.splice(-1, 1, { ...flag, at: last.at, numbers: [...last.numbers, flag.number] });
  }
  return gathered;
}

/** Return the index of the stop that is nearest to a time. @param {[number, number][]} stops @param {number} us */
export const findNearest = (stops, us) =>
  stops.reduce((best, [at], index) => (Math.abs(at - us) < Math.abs(stops[best][0] - us) ? index : best), 0);

/** Return the span of a length around a time, within `whole`, or null if that is no longer. @param {number} us @param {number} length @param {Span} whole @returns {Span | null} */
export function centerSpan(us, length, [first, last]) {
  const wanted = Math.max(Math.round(length), 10 * STEPS[0]);
  const start = Math.round(Math.max(first, Math.min(us - wanted / 2, last - wanted)));
  return wanted < last - first ? [start, start + wanted] : null;
}
