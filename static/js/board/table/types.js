// @ts-check
// The data of the table of workloads. The first seven are documented in dashboard/board/table/schemas.py.

/**
 * @typedef {'worse' | 'changed' | 'troubled' | 'waiting' | 'gone' | 'unchanged'} Place
 * @typedef {{name: string, colour: number, pods: number, rule: string}} SubsetTag
 * @typedef {{text: string, seq: number, is_serious: boolean}} DipTag
 * @typedef {{key: string, label: string, colour: number, kind: string, place: Place, requests: string, rules: string[],
 *   subsets: SubsetTag[], before: string, after: string, arrived: number, left: number, ending: string, pending: number,
 *   has_problem: boolean, cause: string, reason: string, details: string, pod: string, dip?: DipTag}} Line
 * @typedef {{name: string, text: string, is_full: boolean}} PolicyTag
 * @typedef {{id: string, size: number, sent: number, is_long: boolean}} Fold
 * @typedef {{lines: Line[], folds: Fold[], is_forecast: boolean, workloads: number, bare_pods: number, omitted: number,
 *   policies?: PolicyTag[]}} Table
 */

/**
 * @typedef {{namespace: string, text: string, isAmbiguous: boolean}} Name
 *   `namespace` is "" if all lines have the same. `isAmbiguous` tells whether another line has the same `text`
 * @typedef {{id: string, line: Line}} LineRow
 * @typedef {{id: string, size: number, lines: Line[], isOpen: boolean}} FoldRow `lines` are those that the frame has
 * @typedef {LineRow | FoldRow} Row
 * @typedef {{isNarrow: boolean, name: number, ready: number, tags: number, names: number}} Widths
 *   the px of two columns, and the room for a line's tags and for a fold's names
 */
export {};
