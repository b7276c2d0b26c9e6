// The size of a map's squares, with the gap between them, in px.
export const across = (width, pitch) => Math.max(1, Math.floor(width / pitch));

// The largest squares with which rows of `counts` nodes are together at most `height` px high, or else the smallest.
export function pitchWithin(counts, width, height) {
  const heightAt = (pitch) => counts.reduce((all, count) => all + pitch * Math.ceil(count / across(width, pitch)), 0);
  return [18, 15, 12, 10, 8, 7, 6, 5, 4].find((pitch) => heightAt(pitch) <= height) ?? 3;
}
