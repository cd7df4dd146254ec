/**
 * Locates the syntax error in invalid JSON, for error messages. For an unexpected token, V8 reports no position and
 * quotes the text around it, which may be a secret in a configuration file. So the text is scanned again.
 */

const space = /[ \t\n\r]*/y
const escape = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y
const scalar = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y

/** Returns the index of the first unexpected character, or the text's length if it ends too early. */
export function jsonErrorPosition(text: string): number {
  /** The stack of expected closing brackets. */
  const open: string[] = []
  let at = 0
  const skip = (pattern: RegExp): boolean => {
    pattern.lastIndex = at
    const found = pattern.exec(text)
    if (found !== null) at = pattern.lastIndex
    return found !== null
  }
  /** A loop, because a regular expression for a whole string would keep backtracking state for each character. */
  const skipText = (): boolean => {
    at++
    for (;;) {
      const char = text.charCodeAt(at)
      if (char === 0x22) break
      if (char === 0x5c && skip(escape)) continue
      if (char === 0x5c || !(char >= 0x20)) return false
      at++
    }
    at++
    return true
  }
  /** What may come: a value, a value or the end of a list, a name, a name or the end of an object, or what follows a value. */
  let next: 'value' | 'first' | 'name' | 'firstName' | 'after' = 'value'
  for (;;) {
    skip(space)
    const char = text[at]
    if (char === undefined) return at
    if (next === 'after') {
      if (char === ',' && open.length > 0) next = open.at(-1) === '}' ? 'name' : 'value'
      else if (char === open.at(-1)) open.pop()
      else return at
      at++
    } else if ((next === 'first' || next === 'firstName') && char === open.at(-1)) {
      open.pop()
      next = 'after'
      at++
    } else if (next === 'name' || next === 'firstName') {
      if (char !== '"' || !skipText()) return at
      skip(space)
      if (text[at] !== ':') return at
      next = 'value'
      at++
    } else if (char === '[' || char === '{') {
      open.push(char === '[' ? ']' : '}')
      next = char === '[' ? 'first' : 'firstName'
      at++
    } else {
      if (!(char === '"' ? skipText() : skip(scalar))) return at
      next = 'after'
    }
  }
}
