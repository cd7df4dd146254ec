/**
 * Prints the CLI's records and lists in the format chosen with `--output`: table, json, jsonl or value. Only data goes
 * to standard output.
 */
import { isBytes } from '../../base/index.ts'
import { bytesMember, displayBytes, escapeText, textOf } from './bytes-text.ts'
import { note, type CliContext } from './context.ts'
import { Measure } from './measures.ts'
import type { TableStyle } from './table.ts'

/** The values of `--output`. */
export const outputFormats = ['table', 'json', 'jsonl', 'value'] as const
/** One of {@link outputFormats}. */
export type OutputFormat = (typeof outputFormats)[number]

/** A printable field: bytes become text or base64, undefined is left out of JSON and shown as `-`. */
export type Field = string | number | boolean | undefined | Uint8Array | Measure | Nested
type Nested = readonly (string | object)[] | Readonly<Record<string, unknown>>
/** One record to print. Its field names are the names of the JSON members. */
export type Row = Readonly<Record<string, Field>>

/** A row as a JSON value. */
export function jsonOf(row: Row): Record<string, unknown> {
  const out: Record<string, unknown> = {}
  for (const [name, field] of Object.entries(row)) {
    if (isBytes(field)) Object.assign(out, bytesMember(name, field))
    else if (field !== undefined) out[name] = plain(field)
  }
  return out
}

const plain = (field: Field): Field => (field instanceof Measure ? field.json : field)

/** Formats a field for a table cell. */
export function displayField(field: Field): string {
  if (field === undefined || field === '') return '-'
  if (isBytes(field)) return displayBytes(field)
  if (field instanceof Measure) return field.text
  if (typeof field === 'boolean') return field ? 'yes' : 'no'
  return escapeText(typeof field === 'object' ? [field].flat().map(displayItem).join(', ') : String(field))
}

function displayItem(item: string | object): string {
  return typeof item === 'string' ? item : JSON.stringify(item)
}

/** Writes text unchanged. On a terminal, control characters are written as escapes, which mean the same in JSON. */
export function writeText(context: CliContext, text: string): Promise<void> {
  return context.stdout.write(context.stdout.isTerminal ? escapeLines(text) : text)
}

/** The exact bytes. For a terminal: text with escaped control characters, or hexadecimal digits if the bytes are not text. */
export function valueFor({ stdout }: CliContext, value: Uint8Array): Uint8Array {
  if (!stdout.isTerminal) return value
  const text = textOf(value)
  return Buffer.from(text === undefined ? displayBytes(value) : escapeLines(text))
}

/** Escapes control characters, except tabs and newlines. */
function escapeLines(text: string): string {
  // Without a bound, a line of megabytes can overflow the stack of the expression.
  return text.replaceAll(/\r(?!\n)|[^\r\n\t]{1,4096}/g, escapeText)
}

/** Prints one record. The format `value` prints only the field named `main`. */
export async function printRecord(context: CliContext, format: OutputFormat, row: Row, main: string): Promise<void> {
  if (format === 'table') {
    const pairs = Object.entries(row).map(([name, field]) => [title(name, [field]), displayField(field)] as const)
    const { renderRecord } = await import('./table.ts')
    await context.stdout.write(renderRecord(pairs, styleOf(context)))
  } else if (format === 'json') {
    await writeText(context, `${JSON.stringify(jsonOf(row), undefined, 2)}\n`)
  } else {
    await context.stdout.write(lineOf(context, format, row, main))
  }
}

/**
 * Reports a completed action: as a sentence in the format `table`, and otherwise as a record whose first field is the
 * main one.
 */
export function printDone(context: CliContext, format: OutputFormat, row: Row, sentence: string): Promise<void> {
  return format === 'table' ? note(context, sentence) : printRecord(context, format, row, Object.keys(row)[0] ?? '')
}

/** Prints a list. The format `value` prints only the field named `main` of each record, one per line. */
export async function printRows(
  context: CliContext,
  format: OutputFormat,
  rows: readonly Row[],
  main: string,
): Promise<void> {
  if (format === 'table') await context.stdout.write(await tableOf(context, rows))
  else if (format === 'json') await writeText(context, `${JSON.stringify(rows.map(jsonOf), undefined, 2)}\n`)
  else await context.stdout.write(Buffer.concat(rows.map((row) => lineOf(context, format, row, main))))
}

async function tableOf(context: CliContext, rows: readonly Row[]): Promise<string> {
  const { renderTable } = await import('./table.ts')
  const names = [...new Set(rows.flatMap((row) => Object.keys(row)))]
  const columns = names.map((name) => ({
    title: title(
      name,
      rows.map((row) => row[name]),
    ).toUpperCase(),
    align: rows.some((row) => typeof plain(row[name]) === 'number') ? ('right' as const) : ('left' as const),
  }))
  const cells = rows.map((row) => names.map((name) => displayField(row[name])))
  return renderTable(columns, cells, styleOf(context))
}

/** One line of bytes: the row as JSON, or only the main field. */
function lineOf(context: CliContext, format: 'jsonl' | 'value', row: Row, main: string): Buffer {
  if (format === 'jsonl') return Buffer.concat([valueFor(context, Buffer.from(JSON.stringify(jsonOf(row)))), newline])
  const field = plain(row[main])
  const bytes = isBytes(field) ? field : Buffer.from(field === undefined ? '' : String(field))
  return Buffer.concat([valueFor(context, bytes), newline])
}

const newline = Buffer.from('\n')

/**
 * Derives a column title: `modRevision` becomes `mod revision`. A `Measure` shows its own unit, so `sizeBytes` becomes
 * `size` and `retainMs` becomes `retain time`.
 */
function title(name: string, fields: readonly Field[]): string {
  const isMeasure = fields.some((field) => field instanceof Measure)
  const words = isMeasure
    ? name
        .replace(/^(size|memory)Bytes$/, '$1')
        .replace(/Bytes$/, 'Size')
        .replace(/AgeMs$/, 'Age')
        .replace(/Ms$/, 'Time')
    : name
  return words.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
}

function styleOf(context: CliContext): TableStyle {
  return { colors: context.colors && context.stdout.isTerminal, width: context.stdout.columns }
}
