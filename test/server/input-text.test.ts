import { expect, test } from 'vitest'
import { concatBytes, decodeInput, utf8 } from '../../base/index.ts'
import { decodeChunks, parseJson } from '../../src/server/index.ts'

const text = '{ "name": "Zürich 日本 😀" }\r\n\n{ "b": 1 }\n'

function utf16(of: string, bigEndian: boolean): Uint8Array {
  const bytes = Buffer.from(of, 'utf16le')
  return bigEndian ? bytes.swap16() : bytes
}

async function* inPieces(bytes: Uint8Array, size: number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

async function joined(bytes: Uint8Array, size: number): Promise<string> {
  let out = ''
  for await (const piece of decodeChunks(inPieces(bytes, size), 'input')) out += piece
  return out
}

test('UTF-8 and UTF-16 give the same text, with a mark and without, in chunks of any size', async () => {
  const forms = [text, `\ufeff${text}`].flatMap((one) => [utf8(one), utf16(one, false), utf16(one, true)])
  for (const form of forms) {
    expect(decodeInput(form, 'input')).toBe(text)
    for (const size of [1, 2, 3, 5, 1000]) expect(await joined(form, size)).toBe(text)
  }
  for (const short of ['', 'a', 'ab', 'ü']) {
    expect(decodeInput(utf8(short), 'input')).toBe(short)
    expect(await joined(utf8(short), 1)).toBe(short)
  }
})

test('files with marks that were joined have none left between their lines', () => {
  expect(decodeInput(utf8('\ufeffa\n\ufeffb\n'), 'input')).toBe('a\nb\n')
})

test('bytes that are no text are refused with their line, and other encodings by their name', async () => {
  const latin = concatBytes([utf8('{"a":"ü"}\n\n{"b":"'), Uint8Array.of(0xfc), utf8('"}\n')])
  const wrong: [Uint8Array, string][] = [
    [latin, 'input: line 3 is not UTF-8, but perhaps of a code page such as Windows-1252'],
    [concatBytes([utf16('\ufeffa\nb', false), Uint8Array.of(0x61)]), 'input: line 2 is damaged UTF-16'],
    [Uint8Array.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), 'input is UTF-32'],
    [Uint8Array.of(0, 0, 0, 0x7b), 'input is UTF-32'],
    [Uint8Array.of(0x1f, 0x8b, 8, 0), 'input is compressed with gzip'],
  ]
  for (const [bytes, message] of wrong) {
    expect(() => decodeInput(bytes, 'input')).toThrow(message)
    for (const size of [1, 3, 1000]) await expect(joined(bytes, size)).rejects.toThrow(message)
  }
})

test('an integer that would lose digits is refused with its file and path', () => {
  expect(() => parseJson('{"env":{"ID":9007199254740993}}', 'nitrostate.json')).toThrow(
    'nitrostate.json: an integer beyond 2^53 would lose digits (at env.ID)',
  )
})
