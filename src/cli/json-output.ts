/** Prints values that are no records: answers of services, and settings. */
import type { CliContext } from './context.ts'
import { writeText, type OutputFormat } from './output.ts'

const lineMax = 80

/** JSON; for people on one line if it is short. The form `value` prints a text without quotes, also if it is the only member. */
export function printJson(context: CliContext, format: OutputFormat, value: unknown): Promise<void> {
  return writeText(context, `${textOf(format, value)}\n`)
}

/** Prints values as they come: one on each line, or with the form `json` as one list. */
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
