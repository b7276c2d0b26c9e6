// @ts-check
// A lesson's picture: its pod on the queue diagram, or its scores in the map and reduce view.
import { MapReduce } from '../elements/map-reduce.js';
import '../elements/queue-graph.js';
import { QueueJourney } from '../elements/queue-journey.js';
import { Store, initial } from '../store.js';

const data = JSON.parse(document.getElementById('picture')?.textContent ?? 'null');
const picture = document.querySelector('map-reduce, queue-journey');
if (picture instanceof MapReduce) picture.show(data, location.pathname);
if (picture instanceof QueueJourney) startJourney(picture);

/** @param {QueueJourney} journey */
function startJourney(journey) {
  const graph = /** @type {any} */ (document.querySelector('queue-graph'));
  const store = new Store(initial({ flow: data[0].flow }, { view: 'graph' }));
  const [back, next] = document.querySelectorAll('[data-journey-step]');
  journey.frames = data;
  graph.start(store, { base: '' });
  journey.addEventListener('frame', () => {
    const { flow, place } = journey.frames[journey.index];
    store.dispatch({ type: 'part', part: { flow } });
    graph.update(store.state);
    for (const box of graph.querySelectorAll('[data-place]')) box.toggleAttribute('data-current', box.dataset.place === place);
    if (!next) return;
    back.ariaDisabled = String(journey.index === 0);
    next.textContent = journey.index === data.length - 1 ? 'Replay' : 'Next move';
  });
  back?.addEventListener('click', () => journey.show(Math.max(0, journey.index - 1)));
  next?.addEventListener('click', () => journey.show((journey.index + 1) % data.length));
  journey.show(0);
}
