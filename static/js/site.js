// @ts-check
// Where Podium is served. Behind a proxy this can be a sub-path, which the URL of this script shows.
const { pathname, protocol } = new URL(import.meta.url);

/** The path of the home page, with a final slash. */
export const ROOT = protocol === 'file:' ? '/' : pathname.slice(0, pathname.lastIndexOf('/static/js/') + 1);
