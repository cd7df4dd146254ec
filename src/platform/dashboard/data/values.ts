/** Values as people read and edit them. Nothing here changes a byte that nobody has touched. */
import { NitroError, fromHex, hex, latin1, utf8 } from '../../../../base/index.ts'
import { textIn } from './keys.ts'

/** Text is UTF-8 without control characters, but for tabs and the ends of lines. */
export function formOf(value: Uint8Array): 'text' | 'bytes' {
  const text = textIn(value)
  return text === undefined || /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text) ? 'bytes' : 'text'
}

/** Whether it is an object or a list of JSON. */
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

/** Lines of place, bytes, and the ASCII among them. */
export function dump(bytes: Uint8Array, width = 8): string {
  return linesOf(bytes, width, (part, at) => {
    const ascii = latin1(part).replaceAll(/[^ -~]/g, '.')
    return `${at.toString(16).padStart(5, '0')} ${pairs(part).padEnd(3 * width)}${ascii}`
  })
}

/** A value while it is edited. Text areas know only `\n`, so `crlf` is text in which that stands for `\r\n`. */
export interface Draft {
  readonly form: 'text' | 'crlf' | 'hex'
  readonly text: string
}

export const hexDraft = (value: Uint8Array): Draft => ({ form: 'hex', text: linesOf(value, 16, pairs) })

/** As text if a text area can hold it. */
export function draftOf(value: Uint8Array): Draft {
  const text = formOf(value) === 'text' ? textIn(value) : undefined
  if (text === undefined) return hexDraft(value)
  if (!text.includes('\r')) return { form: 'text', text }
  return /\r(?!\n)|(?<!\r)\n/.test(text) ? hexDraft(value) : { form: 'crlf', text: text.replaceAll('\r', '') }
}

/** Undefined for digits that are no bytes. */
export function bytesIn({ form, text }: Draft): Uint8Array | undefined {
  if (form === 'hex') return fromHex(text.replaceAll(/\s/g, ''))
  return utf8(form === 'crlf' ? text.replaceAll('\n', '\r\n') : text)
}

export function noBytes(): NitroError {
  return new NitroError('InvalidArgument', 'each byte is two hexadecimal digits, such as 0a or ff')
}
