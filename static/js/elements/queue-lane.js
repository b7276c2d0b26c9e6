// Parts of a queue's table.
import { isSaved } from '../address.js';
import { h } from '../dom.js';
import { count } from '../format.js';

// What the last column counts: the second key of the order.
export const QUEUED = 'time since creation or the last failed attempt';

// Below the cards: `filtered` cards are hidden, `hidden` cards were not sent yet.
export function restOf(hidden, filtered, more) {
  const made = [];
  if (filtered) made.push(h('p', { class: 'queue-lane-more' }, `${count(filtered)} hidden by the filter`));
  if (hidden > 0)
    made.push(
      h(
        'p',
        { class: 'queue-lane-more' },
        h('span', {}, `${count(hidden)} more`),
        !isSaved && h('button', { class: 'button button-quiet', type: 'button', onclick: more }, 'Show more'),
      ),
    );
  return made;
}
