// Runs before the first paint, so that neither another theme nor a hidden answer flashes. The only classic script.
try {
  const theme = localStorage.getItem('podium-theme');
  const contrast = localStorage.getItem('podium-contrast');
  if (theme === 'light' || theme === 'dark') document.documentElement.dataset.theme = theme;
  if (contrast === 'more' || contrast === 'normal') document.documentElement.dataset.contrast = contrast;
  document.documentElement.toggleAttribute('data-hides-answers', sessionStorage.getItem('podium-hide-answers') === 'true');
} catch {
  /* storage is off: the system decides */
}
