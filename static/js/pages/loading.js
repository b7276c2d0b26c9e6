// @ts-check
// Asks for the real page once this one is painted. A `<meta>` refresh would only scroll if the address has a fragment.
requestAnimationFrame(() => setTimeout(() => location.reload()));
