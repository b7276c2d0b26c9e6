// @ts-check
// The data of the board between cycles. dashboard/rows/edit_picture.py and zones.py explain it.

/**
 * @typedef {{name: string, short: string, state: string, allocatable: number[], kept: number[], arrived: number[], left: number[],
 *   old_percent: number | null, new_percent: number | null, oversize: string}} Line
 * @typedef {{name: string, states: Record<string, number>, is_continued: boolean, lines: Line[]}} Section
 * @typedef {{scale: number[], columns: Section[][]}} NodeColumns
 * @typedef {{seq: number, moment?: string, title?: string, nodes?: NodeColumns, is_zoned?: boolean, changed?: Record<string, string>,
 *   added?: Record<string, string>, harmed?: string, is_awaited?: boolean}} EditPicture
 */
export {};
