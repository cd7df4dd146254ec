/** Property tests for the parts of an app's HTTP listener that need no connection. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { noteSecurity } from '../../../net/link/encryption.ts'
import { EnvelopeSplitter, LineSplitter, envelope } from '../../../src/platform/service/http/framing.ts'
import type { MessageSplitter } from '../../../src/platform/service/http/framing.ts'
import { fieldsOf, jsonOfFields } from '../../../src/platform/service/http/form-fields.ts'
import { credentialsOf } from '../../../src/platform/service/http/head.ts'
import { Inbox } from '../../../src/platform/service/http/inbox.ts'
import { partsOf } from '../../../src/platform/service/http/multipart.ts'

/** Feeds the bytes to a message splitter in chunks, and returns the messages as text. */
function cut(cutter: MessageSplitter, bytes: Buffer, places: readonly number[]): string[] {
  const texts: string[] = []
  const take = (message: Uint8Array): void => void texts.push(Buffer.from(message).toString())
  let from = 0
  for (const place of [...places, Infinity].map((at) => Math.min(at, bytes.length)).sort((a, b) => a - b)) {
    cutter.push(bytes.subarray(from, place), take)
    from = place
  }
  cutter.end(take)
  return texts
}

describe('messages are the same however their bytes are cut', () => {
  const places = fc.array(fc.nat(300), { maxLength: 8 })

  test('with their length', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ maxLength: 40 }), { maxLength: 8 }), places, (texts, at) => {
        const bytes = Buffer.concat(texts.map((text) => envelope(0, Buffer.from(text))))
        expect(cut(new EnvelopeSplitter(1000), bytes, at)).toEqual(texts.map((text) => Buffer.from(text).toString()))
      }),
    )
  })

  test('as lines', async () => {
    await fc.assert(
      fc.property(fc.array(fc.json({ maxDepth: 1 }), { maxLength: 8 }), places, (texts, at) => {
        expect(cut(new LineSplitter(100_000), Buffer.from(texts.join('\n')), at)).toEqual(
          texts.map((text) => Buffer.from(text).toString()),
        )
      }),
    )
  })

  test('unless one is too long, compressed or not whole', () => {
    const cutter = (): MessageSplitter => new EnvelopeSplitter(10)
    expect(() => cut(cutter(), Buffer.from([0, 0, 0, 0, 11]), [])).toThrow('a message has at most 10 bytes')
    expect(() => cut(cutter(), Buffer.from([1, 0, 0, 0, 1, 0]), [])).toThrow('a message is compressed')
    expect(() => cut(cutter(), Buffer.from([0, 0, 0, 0, 2, 0]), [])).toThrow('the body ends within a message')
    expect(() => cut(new LineSplitter(10), Buffer.from('x'.repeat(11)), [])).toThrow('a message has at most 10 bytes')
  })
})

describe('forms', () => {
  const name = fc.string({ minLength: 1 }).filter((text) => !/[[\]]/.test(text) && text !== '__proto__')

  test('as browsers write them are read whole', async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.tuple(name, fc.string({ unit: 'grapheme' })), { selector: ([key]) => key }),
        (pairs) => {
          const form = new URLSearchParams(pairs)
          expect(JSON.parse(jsonOfFields(fieldsOf(form.toString()), {}))).toEqual(Object.fromEntries([...form]))
        },
      ),
    )
  })

  test('have booleans in the usual spellings, so that no schema coerces 0 to true', () => {
    const schema = { additionalProperties: { type: 'boolean' } }
    expect(jsonOfFields(fieldsOf('a=0&b=No&c=1&d=on&e=maybe'), schema)).toBe(
      '{"a":false,"b":false,"c":true,"d":true,"e":"maybe"}',
    )
  })

  test('keep a field that only begins with JSON as a string', () => {
    const schema = { properties: { ids: { type: 'array' } } }
    expect(JSON.parse(jsonOfFields([['ids', '[1],"admin":[true]']], schema))).toEqual({ ids: ['[1],"admin":[true]'] })
  })

  test('of any bytes give a value or an error that names the cause, and leave all prototypes alone', async () => {
    const piece = fc.constantFrom(
      'a',
      'b',
      '[',
      ']',
      '=',
      '&',
      '%',
      '5B',
      '+',
      '__proto__',
      'constructor',
      '[]',
      '[0]',
      'prototype',
    )
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 20 }), (pieces) => {
        try {
          const value = JSON.parse(jsonOfFields(fieldsOf(pieces.join('')), {})) as object
          expect(Object.getPrototypeOf(value)).toBe(Object.prototype)
        } catch (error) {
          expect(error).toMatchObject({ code: 'InvalidArgument' })
        }
        expect(({} as Record<string, unknown>)['a']).toBeUndefined()
      }),
    )
  })

  test('of several parts are read with any content, and refused when they are cut', async () => {
    const body = Buffer.from('--x\r\ncontent-disposition: form-data; name="a"\r\n\r\n1 --x is no mark\r\n--x--\r\n')
    expect(partsOf(body, 'x')).toEqual([['a', '1 --x is no mark']])
    await fc.assert(
      fc.property(fc.nat(body.length - 7), (end) => {
        expect(() => partsOf(body.subarray(0, end), 'x')).toThrow(expect.objectContaining({ code: 'InvalidArgument' }))
      }),
    )
  })
})

test('only a certificate of the own authority says who calls', () => {
  const certificate = Uint8Array.of(1)
  const binding = new Uint8Array(32)
  const [known, stranger] = [{}, {}]
  noteSecurity(known, { binding, certificates: [certificate], isIssued: true })
  noteSecurity(stranger, { binding, certificates: [certificate], isIssued: false })
  expect(credentialsOf(known, '', undefined).certificate).toBe(certificate)
  expect(credentialsOf(stranger, '', undefined).certificate).toBeUndefined()
  expect(credentialsOf({}, '', undefined).certificate).toBeUndefined()
})

test('an inbox makes the sender wait when it is full, until half of it was taken', async () => {
  const taps: string[] = []
  const inbox = new Inbox({ pause: () => taps.push('pause'), resume: () => taps.push('resume') }, 300)
  for (let at = 0; at < 4; at++) inbox.push(Uint8Array.of(at))
  expect(taps).toEqual([])
  inbox.push(Uint8Array.of(4))
  expect(taps).toEqual(['pause'])
  await inbox.next()
  await inbox.next()
  expect(taps).toEqual(['pause'])
  await inbox.next()
  expect(taps).toEqual(['pause', 'resume'])
  inbox.close()
  const rest = []
  for await (const message of inbox) rest.push(message[0])
  expect(rest).toEqual([3, 4])
})
