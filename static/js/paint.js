// When panels repaint. What a person did: whole, in the next frame. What it led to: at once, but for the panels that stand
// `aside`, which follow when that is on the screen. What else the server says, and the clock's own ticks: at most four times
// a second, and in parts. The store hears `painted` at the end.
const SERVER_INTERVAL = 250; // ms
const PART = 3; // ms of a frame: style, layout and picture of what was painted come on top
const UNASKED = new Set(['news', 'progress', 'loaded', 'tick']);

// A panel that `measures` goes before those that only write: else the page is laid out twice in a frame.
const placeOf = ({ constructor: { measures, aside } }) => (aside ? 2 : 0) + (measures ? 0 : 1);

export function paintOn(store, panels) {
  const ordered = [...panels].sort((a, b) => placeOf(a) - placeOf(b));
  let left = [...ordered]; // whom this pass has still to paint
  let begun = null; // what the first of them, which paints in `parts`, has still to do
  let frame = 0;
  let timer = 0;
  let last = -Infinity; // end of a pass with something unasked; a pressed button does not put the server's answer off
  let told = false;
  let whole = true;
  let again = false; // something unasked came that those who are painted already have not seen
  const afterFrame = (call) => {
    clearTimeout(timer);
    frame = 0;
    timer = setTimeout(call);
  };
  // A part is a task of its own between two frames: with their layout and picture it would be a long one.
  const soon = () => {
    frame ||= requestAnimationFrame(() => (whole ? paint() : afterFrame(paint)));
  };
  // Gives true where a part says that the frame has had its share.
  const step = () => {
    const [panel] = left;
    if (panel.parts) {
      begun ??= panel.parts(store.state);
      const { done, value } = begun.next();
      if (!done) return value;
      begun = null;
    } else panel.update?.(store.state); // one may be defined later
    left.shift();
    return false;
  };
  const paint = () => {
    cancelAnimationFrame(frame);
    clearTimeout(timer);
    frame = timer = 0;
    const until = performance.now() + PART;
    let full = false;
    while (left.length && (whole || !full)) full = step() || performance.now() >= until;
    if (left.length) soon();
    else end();
  };
  const answer = () => {
    cancelAnimationFrame(frame);
    clearTimeout(timer);
    frame = requestAnimationFrame(() => afterFrame(soon));
    while (left.length && !left[0].constructor.aside) step();
  };
  const end = () => {
    left = [...ordered];
    if (told) last = performance.now(); // a heavy page leaves the browser its time
    if (again) timer = setTimeout(soon, SERVER_INTERVAL);
    told = again;
    whole = again = false;
    store.dispatchEvent(new Event('painted'));
  };
  store.addEventListener('change', (event) => {
    const unasked = UNASKED.has(event.detail.type);
    const painting = left.length < ordered.length || begun;
    told ||= unasked;
    if (!unasked || awaited(store.state, event.detail)) {
      whole = true;
      [left, begun] = [[...ordered], null];
      if (unasked) answer();
      else soon();
    } else if (painting) again = true;
    else if (!frame) wait(last + SERVER_INTERVAL - performance.now());
  });
  const wait = (ms) => {
    if (ms <= 0) soon();
    else timer ||= setTimeout(soon, ms);
  };
  paint();
}

// The news of the command that a person gave last: it may come before or after the command's own answer.
const awaited = ({ command, cluster }, { type }) =>
  type === 'news' && (command.pending !== '' || cluster.seq <= command.seq);
