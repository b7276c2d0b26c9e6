// Links into the admin carry the page along that one comes back to: as it is now, with what script changed of its address.
import { ROOT } from './site.js';

export function startOrigin() {
  document.addEventListener('click', ({ target }) => {
    const link = target.closest?.(`a[href^="${ROOT}admin/"]`);
    const next = link && new URL(link.href).searchParams.get('next');
    if (!next || new URL(next, location.href).pathname !== location.pathname) return;
    const address = new URL(link.href);
    address.searchParams.set('next', location.pathname + location.search + location.hash);
    link.href = address.pathname + address.search;
  });
}
