/**
 * Prints the results of the CLI's list commands. An empty list is `[]` in JSON, and a note such as `No keys.` instead
 * of a table.
 */
import { note, type CliContext } from './context.ts'
import { hintLine } from './failure.ts'
import { printRows, type OutputFormat, type Row } from './output.ts'

/**
 * The default row limit of a table. A table must buffer all rows before it prints the first, and nobody reads more than
 * this.
 */
export const tableRows = 1000
/** How many rows are written at a time. */
const streamedRows = 256

/** How a list is printed. */
export interface Listing {
  /** The field that the format `value` prints. */
  readonly main: string
  /** The user's `--limit`. */
  readonly limit: number | undefined
  /** What is listed, such as `keys`. */
  readonly what: string
}

/** Prints a complete list. `hint` is shown for an empty list, and explains how to add the first item. */
export async function printList(
  context: CliContext,
  output: OutputFormat,
  rows: readonly Row[],
  { main, what, hint }: Omit<Listing, 'limit'> & { readonly hint?: string },
): Promise<void> {
  await printRows(context, output, rows, main)
  if (rows.length > 0 || output !== 'table') return
  await note(context, `No ${what}.`)
  if (hint !== undefined) await context.stderr.write(hintLine(hint, context.invocation))
}

/**
 * Prints rows as they are read. `read` receives the maximum number that will be printed, and may yield more. Without a
 * limit, a table ends after {@link tableRows} rows.
 */
export async function printListing(
  context: CliContext,
  output: OutputFormat,
  { main, limit, what }: Listing,
  read: (most: number) => AsyncIterable<Row>,
): Promise<void> {
  const most = limit ?? (output === 'table' ? tableRows : Number.POSITIVE_INFINITY)
  const streamed = output === 'jsonl' || output === 'value'
  let rows: Row[] = []
  let more = false
  let count = 0
  for await (const row of read(most)) {
    more = count === most
    if (more) break
    count++
    rows.push(row)
    if (!streamed || rows.length < streamedRows) continue
    await printRows(context, output, rows, main)
    rows = []
  }
  await printRows(context, output, rows, main)
  if (more && limit === undefined) {
    await note(context, `There are more than ${most} ${what}: see more with --limit, or all with -o jsonl.`)
  }
  if (count === 0 && output === 'table') await note(context, `No ${what}.`)
}
