/** Makes text and bytes from outside safe to show in messages, logs and terminals. */
import { hex, strictText } from './bytes.ts'

/** C0, DEL, C1, line separators and bidirectional overrides. These characters move the cursor or reorder the visible text. */
const controlCharacters = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g

const shortEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/** How much of a key or name a message shows. */
const nameCharsMax = 100
/** Enough for the media type of a `data:` URL. */
const dataUrlStartChars = 40

/** Text with its control characters written as escapes. */
export function escapeText(text: string): string {
  return text.replace(
    controlCharacters,
    (char) => shortEscapes[char] ?? `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/**
 * Escapes a log entry that may have several lines, such as a stack. The later lines are indented, so that no text can pose
 * as another entry.
 */
export function escapeLogEntry(text: string): string {
  return text
    .split(/\n(?: {4})?/)
    .map(escapeText)
    .join('\n    ')
}

/** The first `charsMax` code points of a text, followed by `...` if it has more. */
export function truncated(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text
  // A code point has at most two code units.
  const kept = Array.from(text.slice(0, 2 * charsMax))
    .slice(0, charsMax)
    .join('')
  return kept.length === text.length ? text : `${kept}...`
}

/** A text in which each `data:` URL of more than `charsMax` characters, such as a pasted image, has only its start and its length. */
export function withShortDataUrls(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text
  // Once a process has compiled many expressions, V8 stops optimizing them, and one for a URL of megabytes overflows its stack.
  const [starts, ends] = [/\bdata:\w{1,64}\//g, /[\s"'<>()]|$/g]
  let shown = ''
  let done = 0
  for (let start = starts.exec(text); start !== null; start = starts.exec(text)) {
    ends.lastIndex = starts.lastIndex
    starts.lastIndex = ends.exec(text)?.index ?? text.length
    const url = text.slice(start.index, starts.lastIndex)
    if (url.length <= charsMax) continue
    shown += `${text.slice(done, start.index)}${truncated(url, dataUrlStartChars)} (${url.length} characters)`
    done = starts.lastIndex
  }
  return shown + text.slice(done)
}

/** A key or name for a message: truncated, escaped and in double quotes. Bytes that are not UTF-8 are shown in hexadecimal. */
export function quoted(name: string | Uint8Array): string {
  if (typeof name === 'string') return escapeText(JSON.stringify(truncated(name, nameCharsMax)))
  try {
    return quoted(strictText(name))
  } catch {
    return `0x${truncated(hex(name.subarray(0, nameCharsMax)), nameCharsMax)}`
  }
}

/** Like {@link quoted}, but a plain word gets no quotes. */
export function quotedIfNeeded(name: string | Uint8Array): string {
  return quoted(name).replace(/^"([\p{L}\p{N}_@./-]+)"$/u, '$1')
}
