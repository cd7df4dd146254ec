/** Prepares the text of PEM files and the like for strict parsers, such as those of OpenSSL and of NATS. */

/** Drops empty lines and the blanks around the others, and ends each line with a line feed (RFC 7468, section 2). */
export function normalizePem(text: string): string {
  const lines = text.split(/[\r\n]/).map((line) => line.trim())
  return `${lines.filter((line) => line !== '').join('\n')}\n`
}
