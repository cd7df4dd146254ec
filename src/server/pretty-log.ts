/** Turns a JSON log line into one line of text: time, level, message, and then the fields. */
import picocolors from 'picocolors'
import { escapeLogEntry, escapeText } from '../../base/index.ts'

const shades = { debug: 'gray', info: 'green', warn: 'yellow', error: 'red' } as const

/** Formats one JSON line. Any other text is only escaped. */
export function prettyLine(line: string, colors: boolean): string {
  const record = parse(line)
  if (record === undefined) return line.replace(/[^\n]+/g, escapeText)
  const paint = picocolors.createColors(colors)
  const { time, level, msg, ...fields } = record
  const label = escapeText(String(level))
  const shade = Object.hasOwn(shades, label) ? shades[label as keyof typeof shades] : 'white'
  const facts = Object.entries(fields).map(
    ([name, value]) => paint.dim(`${escapeText(name)}=`) + escapeText(fact(value)),
  )
  const start = [paint.dim(escapeText(clockTime(time))), paint[shade](label.padEnd(5))]
  return `${[...start, escapeLogEntry(String(msg ?? '')), ...facts].join(' ').trimEnd()}\n`
}

function parse(line: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(line)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}

/** `12:34:56.789` of an ISO time. */
function clockTime(time: unknown): string {
  return typeof time === 'string' ? time.slice(11, 23) : String(time ?? '')
}

function fact(value: unknown): string {
  if (typeof value === 'string') return /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value)
  if (hasMessage(value)) return JSON.stringify(value.message)
  return JSON.stringify(value) ?? 'undefined'
}

function hasMessage(value: unknown): value is { readonly message: string } {
  return typeof value === 'object' && value !== null && 'stack' in value && 'message' in value
}
