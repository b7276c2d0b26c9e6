// @ts-check
// Most tasks end too fast to watch, so a step by phase shows their scores one by one, in the order in which they finished.

const [PART_MS, ALL_PARTS_MS] = [90, 900];

export class Replay {
  /** @type {Set<string>} */ appeared = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */ timer;

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
  }

  /** Return those of `parts` to show now. @param {string[]} parts @param {boolean} isGradual */
  advance(parts, isGradual) {
    clearTimeout(this.timer);
    const due = parts.filter((part) => !this.appeared.has(part));
    const withheld = isGradual ? due.slice(1) : [];
    this.appeared = new Set(parts.filter((part) => !withheld.includes(part)));
    if (withheld.length) this.timer = setTimeout(this.onChange, Math.min(PART_MS, ALL_PARTS_MS / parts.length));
    return this.appeared;
  }
}
