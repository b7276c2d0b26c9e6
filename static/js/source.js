// @ts-check
// Where panels read from: the server or, in a saved run, the file.

/** @typedef {(url: string | URL, options?: RequestInit) => Promise<Response>} Source */

/** @type {Source} */
let source = (url, options) => fetch(url, options);

/** @param {Source} other */
export function setSource(other) {
  source = other;
}

/** @type {(address: string) => string | undefined} */
let findAnswer = () => undefined;

/** @param {typeof findAnswer} find returns the body for an address, if the page has it already */
export function setAnswers(find) {
  findAnswer = find;
}

/** @type {Source} */
export function read(url, options) {
  const body = findAnswer(String(url));
  return body === undefined ? source(url, options) : Promise.resolve(new Response(body));
}
