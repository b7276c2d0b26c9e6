// @ts-check
// An outage is of the named nodes or of each value of a label, so naming nodes disables the choice of a label.

function updateLabelChoice() {
  const nodes = document.getElementById('outage-nodes');
  const label = document.getElementById('outage-each');
  if (nodes instanceof HTMLInputElement) label?.toggleAttribute('disabled', nodes.value.trim() !== '');
}

document.addEventListener('input', updateLabelChoice);
document.addEventListener('swapped', updateLabelChoice);
addEventListener('pageshow', updateLabelChoice); // Back restores the field without an input event
