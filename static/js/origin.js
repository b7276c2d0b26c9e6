// Links into the admin carry the page along that one comes back to: as it is now, with what script changed of its address.
import { ROOT, getClusterName } from './site.js';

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

// Import is offered where the navigation leads to it.
export const mayImport = () => document.querySelector(`a[data-label][href="${ROOT}import/"]`) !== null;

// Where one adds an object to the cluster of this page.
export function adding(model) {
  const cluster = getClusterName(document.documentElement.dataset.base ?? '');
  return `${ROOT}admin/scheduler/${model}/add/?${new URLSearchParams({ cluster, next: location.pathname + location.search })}`;
}
