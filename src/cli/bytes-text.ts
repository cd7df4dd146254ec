/**
 * Formats keys and values for the CLI's tables and JSON output. Valid UTF-8 is shown as text, and control characters
 * never reach the terminal.
 */
import { escapeText, hex, strictText } from '../../base/index.ts'

export { escapeText }

/** The text of well-formed UTF-8, or undefined. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return strictText(bytes)
  } catch {
    return undefined
  }
}

/** Bytes for a table: escaped text, or `0x` and hexadecimal digits if the bytes are not text. */
export function displayBytes(bytes: Uint8Array): string {
  const text = textOf(bytes)
  return text === undefined ? `0x${hex(bytes)}` : escapeText(text)
}

/**
 * A JSON member for bytes: `{"key": "text"}`, or `{"key64": "base64"}` if the bytes are not text. The name identifies
 * the encoding, so that a reader never has to guess.
 */
export function bytesMember(name: string, bytes: Uint8Array): Record<string, string> {
  const text = textOf(bytes)
  return text === undefined ? { [`${name}64`]: Buffer.from(bytes).toString('base64') } : { [name]: text }
}

/** Whether a text is base64 with padding. Matching it in groups of four would overflow the stack if it is long. */
export function isBase64(text: string): boolean {
  return text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text)
}
