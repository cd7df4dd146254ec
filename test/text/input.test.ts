/** Decoding files and standard input. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { concatBytes, utf8 } from '../../base/index.ts'
import { decodeChunks, decodeInput } from '../../src/text/index.ts'

const utf16le = (text: string): Buffer => Buffer.from(text, 'utf16le')
const utf16be = (text: string): Buffer => utf16le(text).swap16()

async function* inPieces(bytes: Uint8Array, size: number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

async function joined(bytes: Uint8Array, size: number): Promise<string> {
  let out = ''
  for await (const piece of decodeChunks(inPieces(bytes, size), 'input')) out += piece
  return out
}

test('UTF-8, and UTF-16 with a mark, give the same text in chunks of any size', async () => {
  const texts = fc.string({ unit: 'binary' }).map((text) => text.replaceAll(/[\0\ufeff]/g, '\n'))
  await fc.assert(
    fc.property(texts, fc.integer({ min: 1, max: 9 }), async (text, size) => {
      for (const bytes of [utf8(text), ...[utf8, utf16le, utf16be].map((encode) => encode(`\ufeff${text}`))]) {
        expect(await decodeInput(bytes, 'input')).toBe(text)
        expect(await joined(bytes, size)).toBe(text)
      }
    }),
  )
})

test('bytes without a mark are refused, or are the UTF-8 of their text', async () => {
  const unmarked = fc.uint8Array({ max: 0xee, maxLength: 5 })
  await fc.assert(
    fc.property(unmarked, async (bytes) => {
      const result = await decodeInput(bytes, 'input').then(utf8, (error) => error.code)
      expect([bytes, 'InvalidArgument']).toContainEqual(result)
    }),
  )
})

test('files with marks that were joined have none left between their lines', async () => {
  for (const size of [1, 5, 1000]) expect(await joined(utf8('\ufeffa\n\ufeffb\n'), size)).toBe('a\nb\n')
})

test('a lone line end is passed on before more input arrives', async () => {
  expect((await decodeChunks(inPieces(utf8('\nlater'), 1), 'input').next()).value).toBe('\n')
})

test.each([
  ['a code page', concatBytes([utf8('{"a":"ü"}\n\n{"b":"'), Uint8Array.of(0xfc), utf8('"}\n')]), 3],
  ['a character that is cut off', utf8('a\n€').subarray(0, -1), 2],
  ['UTF-16 that is cut off', utf16le('\ufeffa\nbc').subarray(0, -1), 2],
  ['UTF-16 without a mark', utf16le('secret\n'), 1],
  ['big-endian UTF-16 without a mark', utf16be('secret\n'), 1],
  ['UTF-32', Uint8Array.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), 1],
  ['gzip', Uint8Array.of(0x1f, 0x8b, 8, 0), 1],
])('%s is refused with the name of the input and the line', async (_what, bytes, line) => {
  const message = `input: line ${line} is not valid text; save it as UTF-8`
  await expect(decodeInput(bytes, 'input')).rejects.toThrow(message)
  for (const size of [1, 3, 1000]) await expect(joined(bytes, size)).rejects.toThrow(message)
})
