/**
 * Converts values to and from the text, JSON and hex forms that the dashboard shows and edits. Bytes that the user has
 * not edited are preserved exactly.
 */
import { NitroError, fromHex, hex, latin1, utf8 } from '../../../../base/index.ts'
import { textIn } from './keys.ts'

/** A value is text if it is UTF-8 with no control characters other than tabs and line endings. */
export function formOf(value: Uint8Array): 'text' | 'bytes' {
  const text = textIn(value)
  return text === undefined || /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text) ? 'bytes' : 'text'
}

/** Whether the text is a JSON object or array. */
export function isJson(text: string): boolean {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) !== undefined
  } catch {
    return false
  }
}

const depthMax = 20

/** Indents JSON, or its beginning. It is not parsed, so that long numbers and repeated names stay as they are. */
export function indented(json: string): string {
  let depth = 0
  const line = (): string => `\n${'  '.repeat(Math.max(0, Math.min(depth, depthMax)))}`
  return json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') depth++
    if (token === '}' || token === ']') depth--
    if (token === '{' || token === '[' || token === ',') return token + line()
    if (token === '}' || token === ']') return line() + token
    if (token === ':') return ': '
    return token.startsWith('"') ? token : token.replaceAll(/\s/g, '')
  })
}

const pairs = (bytes: Uint8Array): string => hex(bytes).replaceAll(/..(?=.)/g, '$& ')

function linesOf(bytes: Uint8Array, width: number, line: (part: Uint8Array, at: number) => string): string {
  const places = Array.from({ length: Math.ceil(bytes.length / width) }, (_, index) => index * width)
  return places.map((at) => line(bytes.subarray(at, at + width), at)).join('\n')
}

/** Returns a hex dump: offset, bytes and ASCII. */
export function dump(bytes: Uint8Array, width = 8): string {
  return linesOf(bytes, width, (part, at) => {
    const ascii = latin1(part).replaceAll(/[^ -~]/g, '.')
    return `${at.toString(16).padStart(5, '0')} ${pairs(part).padEnd(3 * width)}${ascii}`
  })
}

/** A value being edited. Text areas only support `\n`, so in the form `crlf` each `\n` represents `\r\n`. */
export interface Draft {
  readonly form: 'text' | 'crlf' | 'hex'
  readonly text: string
}

export const hexDraft = (value: Uint8Array): Draft => ({ form: 'hex', text: linesOf(value, 16, pairs) })

/** Uses text if a text area can hold the value without loss, and hex otherwise. */
export function draftOf(value: Uint8Array): Draft {
  const text = formOf(value) === 'text' ? textIn(value) : undefined
  if (text === undefined) return hexDraft(value)
  if (!text.includes('\r')) return { form: 'text', text }
  return /\r(?!\n)|(?<!\r)\n/.test(text) ? hexDraft(value) : { form: 'crlf', text: text.replaceAll('\r', '') }
}

/** Returns undefined if the draft is invalid hex. */
export function bytesIn({ form, text }: Draft): Uint8Array | undefined {
  if (form === 'hex') return fromHex(text.replaceAll(/\s/g, ''))
  return utf8(form === 'crlf' ? text.replaceAll('\n', '\r\n') : text)
}

export function invalidHexError(): NitroError {
  return new NitroError('InvalidArgument', 'each byte is two hexadecimal digits, such as 0a or ff')
}
