/**
 * Splits a stream of JSON text into values, for `nitrostate import` and `call`. It accepts one value per line,
 * consecutive multi-line values, or the elements of one array. Each value is yielded as soon as it is complete, so a
 * file may be larger than memory.
 */

/** The text of one value, and the line in which it begins. */
export interface JsonText {
  readonly text: string
  readonly line: number
}

const code = { newline: 10, quote: 34, comma: 44, colon: 58, backslash: 92, open: 91, close: 93, brace: 123, end: 125 }

/** Splits a text into its values. Text that is not JSON is passed on unchanged, and the reader refuses it. */
export async function* jsonTexts(chunks: AsyncIterable<string>): AsyncGenerator<JsonText> {
  const splitter = new JsonSplitter()
  for await (const chunk of chunks) {
    // A loop, because `yield*` would cost several microtasks for each value.
    for (const value of splitter.push(chunk)) yield value
  }
  yield* splitter.push('\n')
  yield* splitter.rest()
}

/** The characters that matter within a string. */
const special = /["\\\n]/g

/** The next match of a pattern, or the end of the text. This skips most of a file quickly. */
function nextOf(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from
  return pattern.test(text) ? pattern.lastIndex - 1 : text.length
}

class JsonSplitter {
  private parts: string[] = []
  private line = 1
  /** The line in which the current value began; 0 between two values. */
  private startLine = 0
  private depth = 0
  private inString = false
  private escaped = false
  /** The last character of the current value that is not white space or part of a string. */
  private last = 0
  private array: 'unknown' | 'none' | 'open' = 'unknown'

  /** Whether a value begins with this character. The array around all values, and the separators, are no values. */
  private begins(char: number): boolean {
    if (char <= 32) return false
    if (this.array === 'unknown') {
      this.array = char === code.open ? 'open' : 'none'
      return this.array === 'none'
    }
    if (this.array === 'none') return true
    if (char === code.close) this.array = 'none'
    return char !== code.comma && char !== code.close
  }

  /** Whether the value ends with this character, or before it. */
  private ends(char: number): 'no' | 'with' | 'before' {
    if (this.inString) {
      // A JSON string never contains a newline. So this string is not closed, and the next line begins a new value.
      if (char === code.newline) return 'before'
      if (this.escaped) this.escaped = false
      else if (char === code.backslash) this.escaped = true
      else if (char === code.quote) this.inString = false
      return 'no'
    }
    if (char <= 32) return this.depth === 0 && char === code.newline ? 'before' : 'no'
    const { last } = this
    this.last = char
    if (char === code.quote) this.inString = true
    else if (char === code.brace || char === code.open) {
      // There is no separator before this bracket, so the previous value is cut off.
      if (last !== 0 && last !== code.colon && last !== code.comma && last !== code.open) return 'before'
      this.depth++
    } else if (char === code.end || char === code.close) {
      if (this.depth === 0) return 'before'
      if (--this.depth === 0) return 'with'
    } else if (char === code.comma && this.depth === 0 && this.array === 'open') return 'before'
    return 'no'
  }

  *push(chunk: string): Generator<JsonText, void, undefined> {
    let from = 0
    for (let at = 0; at < chunk.length; at++) {
      if (this.inString && !this.escaped) at = nextOf(special, chunk, at)
      if (at === chunk.length) break
      const char = chunk.charCodeAt(at)
      if (char === code.newline) this.line++
      if (this.startLine === 0) {
        if (!this.begins(char)) continue
        this.startLine = this.line
        from = at
      }
      const end = this.ends(char)
      if (end === 'no') continue
      yield this.take(chunk.slice(from, end === 'with' ? at + 1 : at))
      if (char === code.close && end === 'before') this.array = 'none'
    }
    if (this.startLine > 0) this.parts.push(chunk.slice(from))
  }

  /** Yields any truncated value or unclosed array that remains at the end of the text. */
  *rest(): Generator<JsonText, void, undefined> {
    if (this.startLine > 0) yield this.take('')
    else if (this.array === 'open') yield { text: '[', line: this.line - 1 }
  }

  private take(end: string): JsonText {
    const taken = { text: this.parts.join('') + end, line: this.startLine }
    this.parts = []
    this.startLine = 0
    this.depth = 0
    this.last = 0
    this.inString = false
    this.escaped = false
    return taken
  }
}
