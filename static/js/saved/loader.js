// @ts-check
// The one inline script of a saved run. It unpacks the file, makes each module a blob, and starts main.js.

async function unpackLines() {
  const packed = atob(document.getElementById('saved-data')?.textContent ?? '');
  const bytes = new Uint8Array(packed.length);
  for (let at = 0; at < packed.length; at += 1) bytes[at] = packed.charCodeAt(at);
  const stream = new Response(bytes).body?.pipeThrough(new DecompressionStream('gzip'));
  return (await new Response(stream).text()).split('\n');
}

/** @param {string} source */
const createScript = (source) => URL.createObjectURL(new Blob([source], { type: 'text/javascript' }));

async function openRun() {
  const parts = await unpackLines();
  const { modules, plotly, ...index } = JSON.parse(parts.pop() ?? '');
  /** @type {Record<string, string>} */ const addresses = {};
  for (const [name, source] of Object.entries(modules)) {
    addresses[name] = createScript(
      source.replace(
        /'podium:([\w/.-]+)';/g,
        (/** @type {string} */ _, /** @type {string} */ imported) => `'${addresses[imported]}';`,
      ),
    );
  }
  document.documentElement.dataset.plotly = createScript(plotly);
  const { showRun } = await import(addresses['saved/main.js']);
  await showRun(index, parts, (/** @type {string} */ page) => import(addresses[`pages/${page}.js`]));
}

openRun().catch((error) => {
  document.getElementById('page')?.replaceChildren(
    'This run could not be opened. The file is incomplete, or the browser is too old.',
  );
  throw error;
});
