/** Renders the CLI's tables. Columns are as wide as their content, and wide characters count as two cells. */
import { createRequire } from 'node:module'
import picocolors from 'picocolors'
import type * as StringWidth from 'string-width'

/** A column of a table. */
export interface Column {
  readonly title: string
  readonly align: 'left' | 'right'
}

/** How a table is drawn. */
export interface TableStyle {
  readonly colors: boolean
  /** Lines are cut to this many cells; undefined = lines are never cut. */
  readonly width: number | undefined
}

const gap = '  '
/**
 * The minimum width of a truncated column. It fits an IPv4 address and port, so that the names of rows stay whole.
 * Longer lines wrap.
 */
const narrowest = 21

/** The table as text: a title line, and one line for each row. Empty text if there are no rows. */
export function renderTable(
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
  style: TableStyle,
): string {
  if (rows.length === 0) return ''
  const paint = picocolors.createColors(style.colors)
  const widths = fit(
    columns.map((column, at) => widest(column.title, rows, at)),
    style.width,
  )
  const line = (cells: readonly string[]): string =>
    cells.map((cell, at) => pad(cell, widths[at] ?? 0, columns[at]?.align ?? 'left', at === cells.length - 1)).join(gap)
  const head = paint.dim(line(columns.map(({ title }) => title)))
  return [head, ...rows.map(line)].map((text) => `${text}\n`).join('')
}

/** One record as text, with one name and value on each line. */
export function renderRecord(pairs: readonly (readonly [name: string, value: string])[], style: TableStyle): string {
  const paint = picocolors.createColors(style.colors)
  const width = Math.max(0, ...pairs.map(([name]) => widthOf(name)))
  return pairs.map(([name, value]) => `${paint.dim(pad(name, width, 'left', false))}${gap}${value}\n`).join('')
}

function widest(title: string, rows: readonly (readonly string[])[], at: number): number {
  let width = widthOf(title)
  for (const row of rows) width = Math.max(width, widthOf(row[at] ?? ''))
  return width
}

/** Narrows the widest column until the line fits, or all columns have the least width. */
function fit(widths: number[], total: number | undefined): readonly number[] {
  if (total === undefined) return widths
  let excess = widths.reduce((sum, width) => sum + width, gap.length * (widths.length - 1)) - total
  while (excess > 0) {
    const most = Math.max(...widths)
    if (most <= narrowest) break
    const second = Math.max(narrowest, ...widths.filter((width) => width < most))
    const cut = Math.min(excess, most - second)
    widths[widths.indexOf(most)] = most - cut
    excess -= cut
  }
  return widths
}

function pad(cell: string, width: number, align: 'left' | 'right', last: boolean): string {
  const shown = truncate(cell, width)
  const blank = ' '.repeat(Math.max(0, width - widthOf(shown)))
  if (align === 'right') return blank + shown
  return last ? shown : shown + blank
}

const printableAscii = /^[\x20-\x7e]*$/
/** Loaded for the first text beyond ASCII, because their tables of Unicode would take a fifth of a short command's time. */
let stringWidth: typeof StringWidth.default | undefined
let graphemes: Intl.Segmenter | undefined

function widthOf(text: string): number {
  if (printableAscii.test(text)) return text.length
  stringWidth ??= (createRequire(import.meta.url)('string-width') as typeof StringWidth).default
  return stringWidth(text)
}

/** At most `width` cells of the text, with an ellipsis in place of the rest. */
export function truncate(cell: string, width: number): string {
  if (widthOf(cell) <= width) return cell
  graphemes ??= new Intl.Segmenter(undefined, { granularity: 'grapheme' })
  let out = ''
  let used = 1
  for (const { segment } of graphemes.segment(cell)) {
    used += widthOf(segment)
    if (used > width) break
    out += segment
  }
  return `${out}…`
}
