// @ts-check
// The links in a page's picture of the nodes are one tab stop.
import { moveFocus, placeTabStops } from './roving.js';

function connectPictures() {
  for (const picture of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('.page-picture'))) {
    picture.addEventListener('keydown', moveFocus);
    placeTabStops(picture);
  }
}

export function startPagePictures() {
  connectPictures();
  document.addEventListener('swapped', connectPictures);
}
