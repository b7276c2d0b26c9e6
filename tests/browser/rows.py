"""Opens the board, and reads its rows."""

from playwright.sync_api import expect

READ_DIFFERENCE = """(host) => [...host.querySelectorAll('.rows-lead, .rows-margin')]
  .map((cell) => Number(cell.textContent.replace('same', '0').replace('−', '-').replace(/[=,]/g, '')))"""
# A cell without room adds a column or a row to its line's grid.
FIND_OVERFULL_LINES = """(host) => [...host.querySelectorAll('.rows-line')].filter((line) => {
  const { gridTemplateColumns: columns, gridTemplateRows: rows } = getComputedStyle(line);
  return columns.split(' ').length !== host.scene.layout.columns.length || rows.includes(' ');
}).map((line) => line.innerText)"""


def open_board(visit, name):
    visitor = visit(reduced_motion="reduce").log_in()
    visitor.page.set_viewport_size({"width": 1280, "height": 720})
    page = visitor.open(f"/c/{name}/")
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    return page
