/** Values that are too long for a regular expression that keeps an entry on its stack for each character. */
import { expect, test } from 'vitest'
import { parseDump } from '../../src/cli/dump.ts'
import { writeText } from '../../src/cli/output.ts'
import { parseTxn } from '../../src/cli/txn/text.ts'

const long = 'A'.repeat(10 << 20)

test('a terminal gets the largest value of a document, with its line ends and without other control characters', async () => {
  let shown = ''
  const stdout = { isTerminal: true, write: async (text: string) => void (shown += text) }
  await writeText({ stdout }, `${long}\u001b\t\r\r\n\n\r`)
  expect(shown.slice(long.length - 1)).toBe('A\\u001b\t\\r\r\n\n\\r')
})

test('long base64 is read, and its padding is checked', () => {
  const read = (value64: string) => parseDump(JSON.stringify({ key: 'k', value64 }), 1).value.length
  expect(['', 'AA==', 'AAA=', long].map(read)).toEqual([0, 1, 2, 0.75 * long.length])
  for (const wrong of ['A', 'AA', 'AA=', 'A===', '====', 'AA=A', 'AAA\n', `${long}AAA!`]) {
    expect(() => read(wrong)).toThrow('is not base64')
  }
})

test('a transaction may have a long quoted word', () => {
  expect(JSON.stringify(parseTxn(`then\nput k "${long}\\"B"`)).slice(long.length)).toContain('A\\"B"')
})
