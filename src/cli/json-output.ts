/** Prints arbitrary JSON values, such as service responses and settings, in the CLI's output formats. */
import type { CliContext } from './context.ts'
import { writeText, type OutputFormat } from './output.ts'

const lineMax = 80

/**
 * Prints one value as JSON. The format `table` puts a short value on one line. The format `value` prints a string
 * without quotes, also if it is the only member of an object.
 */
export function printJson(context: CliContext, format: OutputFormat, value: unknown): Promise<void> {
  return writeText(context, `${textOf(format, value)}\n`)
}

/** Prints values as they arrive: one per line, or as one array in the format `json`. */
export async function printEach(
  context: CliContext,
  format: OutputFormat,
  values: AsyncIterable<unknown>,
): Promise<void> {
  if (format !== 'json') {
    for await (const value of values) await printJson(context, format === 'value' ? format : 'jsonl', value)
    return
  }
  let before = '['
  try {
    for await (const value of values) {
      await writeText(context, `${before}\n  ${textOf(format, value).replaceAll('\n', '\n  ')}`)
      before = ','
    }
  } finally {
    await writeText(context, before === '[' ? '[]\n' : '\n]\n')
  }
}

function textOf(format: OutputFormat, value: unknown): string {
  if (format === 'jsonl') return JSON.stringify(value)
  if (format === 'value') {
    const members = typeof value === 'object' && value !== null && !Array.isArray(value) ? Object.values(value) : []
    const main: unknown = members.length === 1 ? members[0] : value
    return typeof main === 'string' ? main : JSON.stringify(main)
  }
  const indented = JSON.stringify(value, undefined, 2)
  const line = indented.replaceAll(/\n */g, ' ')
  return format === 'table' && line.length <= lineMax ? line : indented
}
