// @ts-check
// The websocket on which frames are pushed. See dashboard/board/frames/consumers.py.
import { applyChanges } from './frame-changes.js';
import { ROOT } from '../../site.js';

const FIRST_WAIT_MS = 500;
const LONGEST_WAIT_MS = 15_000;
const STABLE_MS = 10_000; // a socket that closes sooner has failed, even if it said hello

/**
 * @typedef {object} Listener
 * @property {() => void} handleOpen
 * @property {() => void} handleLoss
 * @property {() => void} handleAbsence the log lacks the view's event
 * @property {() => void} handleGap
 * @property {(frame: any, progress: any, isWanted: () => boolean) => Promise<unknown>} handlePush resolves once drawn
 */

export class FrameSocket {
  /** @type {WebSocket | null} */ #socket = null;
  /** @type {any} the base of the next frame */ #frame = {};
  #view = 0;
  #number = 0;
  #failures = 0;
  #openedAt = 0;
  #timer = 0;
  isOpen = false;

  /** @param {string} base the cluster's address @param {Listener} listener */
  constructor(base, listener) {
    this.address = `${location.origin.replace(/^http/, 'ws')}${ROOT}ws/${base.slice(ROOT.length)}frames/`;
    this.listener = listener;
  }

  connect() {
    clearTimeout(this.#timer);
    if (this.#socket) return;
    this.#socket = new WebSocket(this.address);
    this.#socket.addEventListener('message', ({ data }) => this.#receive(JSON.parse(data)));
    this.#socket.addEventListener('close', () => this.#reconnect());
  }

  /**
   * Ask for the frames of a view.
   * @param {string} query @param {string} stamp of the page's frame, or "" to get one @param {any} base the frame that `query` names
   */
  subscribe(query, stamp, base) {
    this.#view += 1;
    this.#number = 0;
    this.#frame = base;
    this.#send({ type: 'view', id: this.#view, query, stamp });
  }

  /** Waits grow and are spread, so that a restarted server is not met by all browsers at once. */
  #reconnect() {
    if (this.isOpen && Date.now() - this.#openedAt >= STABLE_MS) this.#failures = 0;
    this.#socket = null;
    this.isOpen = false;
    const wait = Math.min(LONGEST_WAIT_MS, FIRST_WAIT_MS * 2 ** this.#failures) * (0.5 + Math.random() / 2);
    this.#failures += 1;
    this.#timer = setTimeout(() => this.connect(), wait);
    this.listener.handleLoss();
  }

  /** @param {any} message */
  async #receive(message) {
    if (message.type === 'hello') {
      this.isOpen = true;
      this.#openedAt = Date.now();
      return this.listener.handleOpen();
    }
    if (message.type === 'absent') return this.listener.handleAbsence();
    const isWanted = () => message.view === this.#view;
    if (!isWanted() || message.number <= this.#number) return;
    if (message.type === 'sent' || message.number > this.#number + 1) return this.listener.handleGap();
    this.#number = message.number;
    const frame = message.type === 'frame' ? applyChanges(this.#frame, message) : null;
    this.#frame = frame ?? this.#frame;
    await this.listener.handlePush(frame, message.progress, isWanted);
    if (isWanted()) this.#send({ type: 'ack' });
  }

  /** @param {object} message */
  #send(message) {
    if (this.isOpen && this.#socket?.readyState === WebSocket.OPEN) this.#socket.send(JSON.stringify(message));
  }
}
