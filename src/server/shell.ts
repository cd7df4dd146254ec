/** Quotes words into command lines that users can safely paste into a shell, for hints in error messages. */

/** Characters that move the cursor or reorder the visible text. */
const controlCharacters = /[\p{Control}\p{Bidi_Control}\u2028\u2029]/u

/** Joins words to a line. Words with special characters of shells are quoted. */
export function shellLine(words: readonly string[]): string {
  return words.map(quoted).join(' ')
}

function quoted(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word
  if (!controlCharacters.test(word)) return `'${word.replaceAll("'", String.raw`'\''`)}'`
  // Quotes are escaped as hex, so the word stays inert even in a shell that does not support `$'...'`.
  const escaped = (char: string): string => Buffer.from(char).toString('hex').replaceAll(/../g, '\\x$&')
  return `$'${word.replaceAll(new RegExp(`['\\\\]|${controlCharacters.source}`, 'gu'), escaped)}'`
}
