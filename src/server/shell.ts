/** Makes command lines that can be pasted into a shell. */

/** Characters that move the cursor or reorder the visible text. */
const steering = /[\p{Control}\p{Bidi_Control}\u2028\u2029]/u

/** Joins words to a line. Words with special characters of shells are quoted. */
export function shellLine(words: readonly string[]): string {
  return words.map(quoted).join(' ')
}

function quoted(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word
  if (!steering.test(word)) return `'${word.replaceAll("'", String.raw`'\''`)}'`
  // With no quote inside, the word stays text also in a shell that does not know `$'...'`.
  const escaped = (char: string): string => Buffer.from(char).toString('hex').replaceAll(/../g, '\\x$&')
  return `$'${word.replaceAll(new RegExp(`['\\\\]|${steering.source}`, 'gu'), escaped)}'`
}
