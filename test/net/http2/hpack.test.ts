/** HPACK header blocks: our own, and those of other encoders if the test data is present. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { headerBlock } from '../../../net/http2/header-block.ts'
import { HeaderDecoder } from '../../../net/http2/header-decoder.ts'
import type { HeaderList } from '../../../net/http2/header-list.ts'

interface Story {
  readonly cases: readonly {
    readonly header_table_size?: number
    readonly wire: string
    readonly headers: readonly Readonly<Record<string, string>>[]
  }[]
}

const data = process.env['NITROSTATE_TEST_DATA']
const folder = data === undefined ? undefined : join(data, 'hpack')
const isPresent = folder !== undefined && existsSync(folder)

const read = (decoder: HeaderDecoder, hex: string): HeaderList => {
  const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex')
  return decoder.read(bytes, 0, bytes.length)
}
const pairsOf = ({ fields }: HeaderList): string[][] => fields.map(({ name, value }) => [name, value])

describe('blocks of other encoders are read right', () => {
  const encoders = isPresent ? readdirSync(folder, { withFileTypes: true }).filter((one) => one.isDirectory()) : []
  test.skipIf(!isPresent)('NITROSTATE_TEST_DATA names a directory with some', () => {
    expect(encoders.length).toBeGreaterThan(0)
  })
  for (const { name } of encoders) {
    test(name, () => {
      const directory = join(folder as string, name)
      const files = readdirSync(directory).filter((file) => file.endsWith('.json'))
      expect(files.length).toBeGreaterThan(0)
      for (const file of files) {
        const { cases } = JSON.parse(readFileSync(join(directory, file), 'utf8')) as Story
        const tableBytes = Math.max(4096, ...cases.map((one) => one.header_table_size ?? 0))
        const decoder = new HeaderDecoder({ tableBytes })
        for (const { wire, headers } of cases) {
          expect(pairsOf(read(decoder, wire))).toEqual(headers.flatMap((header) => Object.entries(header)))
        }
      }
    })
  }
})

describe('a table', () => {
  const custom = '400a637573746f6d2d6b65790d637573746f6d2d686561646572'

  test('has a new header at its first number (RFC 7541, C.2.1), and none after it was emptied', () => {
    const decoder = new HeaderDecoder()
    expect(pairsOf(read(decoder, custom))).toEqual([['custom-key', 'custom-header']])
    expect(pairsOf(read(decoder, 'be'))).toEqual([['custom-key', 'custom-header']])
    expect(() => read(decoder, '20be')).toThrow('no header with the number 62')
  })

  test('has room for so much, and forgets the oldest first', () => {
    const decoder = new HeaderDecoder({ tableBytes: 80 })
    read(decoder, '4001610131')
    read(decoder, '4001620132')
    expect(pairsOf(read(decoder, 'bebf'))).toEqual([
      ['b', '2'],
      ['a', '1'],
    ])
    read(decoder, '4001630133')
    expect(pairsOf(read(decoder, 'bebf')).flat()).toEqual(['c', '3', 'b', '2'])
    expect(() => read(decoder, 'c0')).toThrow('no header')
  })

  test('makes the same bytes another list when it has changed, and only then', () => {
    const decoder = new HeaderDecoder()
    read(decoder, '4001610131')
    const [first, second] = [read(decoder, '82be'), read(decoder, '82be')]
    expect(second).toBe(first)
    read(decoder, '4001620132')
    expect(pairsOf(read(decoder, '82be')).at(-1)).toEqual(['b', '2'])
  })
})

test.each([
  ['without the end of a number', '7fffffff'],
  ['with a number that is too long', '7fffffffffffff7f'],
  ['that end within a text', '4003616201'],
  ['that end before a value', '400161'],
  ['with a header that nobody has sent', 'ff00'],
  ['with the number 0', '80'],
  ['with a table that is too large', '3fe220'],
  ['with a change of the table in the middle', '8220'],
  ['with a filling of eight bits', '400161821fff'],
  ['with a filling that is not all ones', '4001618118'],
  ['with the end of a text as a letter', '40016184ffffffff'],
])('blocks are refused %s', (_what, hex) => {
  expect(() => read(new HeaderDecoder(), hex)).toThrow(/^header block: /)
})

test('a list that is too long is cut, and the table stays right', () => {
  const decoder = new HeaderDecoder({ listBytes: 70 })
  const list = read(decoder, '4001610131400162013240016301338282')
  expect([list.isCut, pairsOf(list)]).toEqual([
    true,
    [
      ['a', '1'],
      ['b', '2'],
    ],
  ])
  expect(pairsOf(read(decoder, 'be'))).toEqual([['c', '3']])
})

test('what is written is read again', async () => {
  const name = fc.stringMatching(/^[a-z][a-z0-9-]{0,9}$/)
  const value = fc.string({
    unit: fc.integer({ min: 0, max: 255 }).map((code) => String.fromCharCode(code)),
    maxLength: 300,
  })
  const known = fc.constantFrom([':status', '200'], ['content-length', '7'], ['server', 'x'])
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.tuple(name, value), known)), (headers) => {
      const block = headerBlock(headers)
      expect(pairsOf(new HeaderDecoder().read(block, 0, block.length))).toEqual(headers)
    }),
  )
})
