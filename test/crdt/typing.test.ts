import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ByteReader } from '../../base/index.ts'
import { decoding } from '../../crdt/codec/errors.ts'
import { readUpdate } from '../../crdt/codec/update.ts'
import { Doc } from '../../crdt/doc/doc.ts'
import { updateOfLast, updateSince } from '../../crdt/doc/encode.ts'
import { Ledger } from '../../crdt/doc/ledger.ts'
import { integrate, missingFor, prepare, receive } from '../../crdt/doc/receive.ts'
import type { SequenceContent } from '../../crdt/doc/sequence.ts'
import { DocState, shapesOf } from '../../crdt/doc/state.ts'
import type { Place } from '../../crdt/doc/state.ts'
import { TypingReader } from '../../crdt/doc/typing.ts'
import { codeOf } from './support.ts'

/** A receiver with both readers. */
class Receiver {
  readonly state = new DocState()
  readonly typing = new TypingReader()

  /** Applies an update with the general reader. Returns false if dependencies are missing. */
  general(bytes: Uint8Array): boolean {
    const { state } = this
    const prepared = decoding(() => prepare(state, readUpdate(new ByteReader(bytes), shapesOf)))
    if (missingFor(state, prepared.update) !== undefined) return false
    const touched = new Map<Place, SequenceContent>()
    receive(state, prepared, undefined, touched)
    integrate(state, touched, undefined)
    this.typing.remember(prepared.places, prepared.update)
    return true
  }

  /** Applies an update with the fast-path reader, if that supports it. */
  quick(bytes: Uint8Array): boolean {
    const touched = new Map<Place, SequenceContent>()
    const taken = this.typing.take(this.state, bytes, undefined, touched)
    integrate(this.state, touched, undefined)
    return taken
  }

  get bytes(): Uint8Array {
    return updateSince(this.state, new Map())
  }

  get text(): unknown {
    return this.state.forest.at([{ tag: 12, name: 't' }]).content.value()
  }
}

interface Step {
  readonly who: number
  readonly at: number
  readonly insert: string
  readonly removed: number
  readonly sees: boolean
}

const step: fc.Arbitrary<Step> = fc.record({
  who: fc.nat(2),
  at: fc.nat(1000),
  insert: fc.constantFrom('', 'a', 'b', 'cd', 'longer than that', 'é', '€'),
  removed: fc.constantFrom(0, 0, 0, 0, 1, 3),
  sees: fc.boolean(),
})

/** Bundles of three writers that occasionally merge, in causal order. */
function bundlesOf(steps: readonly Step[]): Uint8Array[] {
  const docs = [1, 300, 0xffff_fff0].map((replica) => new Doc({ replica }))
  const bundles: Uint8Array[] = []
  const seen = docs.map(() => 0)
  for (const { who, at, insert, removed, sees } of steps) {
    const doc = docs[who] as Doc
    if (sees) {
      doc.applyAll(bundles.slice(seen[who]))
      seen[who] = bundles.length
    }
    const text = doc.text('t')
    const { length } = text
    const position = length === 0 ? 0 : at % (length + 1)
    const bundle = doc.transact(() => {
      text.delete(position, Math.min(removed, length - position))
      text.insert(position, insert)
    })
    if (bundle !== undefined) bundles.push(bundle)
  }
  return bundles
}

describe('the quick reader of typing', () => {
  it('does what the general one does', async () => {
    let taken = 0
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const one = new Receiver()
        const other = new Receiver()
        for (const bundle of bundlesOf(steps)) {
          if (one.quick(bundle)) taken++
          else one.general(bundle)
          other.general(bundle)
        }
        expect(one.text).toEqual(other.text)
        expect(one.bytes).toEqual(other.bytes)
      }),
      { numRuns: 150 },
    )
    expect(taken).toBeGreaterThan(200)
  })

  it('takes nothing that the general one refuses, and nothing twice', async () => {
    let taken = 0
    await fc.assert(
      fc.property(fc.array(step, { minLength: 3, maxLength: 12 }), fc.nat(), fc.nat(255), (steps, place, byte) => {
        const bundles = bundlesOf(steps)
        const last = bundles.pop()
        if (last === undefined) return
        const one = new Receiver()
        const other = new Receiver()
        for (const bundle of bundles) {
          one.general(bundle)
          other.general(bundle)
          expect(one.quick(bundle)).toBe(false)
        }
        const damaged = last.slice()
        damaged[place % damaged.length] = byte
        if (one.quick(damaged)) {
          taken++
          expect(other.general(damaged)).toBe(true)
        }
        expect(one.text).toEqual(other.text)
        expect(one.bytes).toEqual(other.bytes)
      }),
      { numRuns: 400 },
    )
    expect(taken).toBeGreaterThan(3)
  })

  it('takes several runs, other letters and marks, and leaves what is taken back to the general one', () => {
    const writer = new Doc({ replica: 1 })
    const [text, undo, receiver] = [writer.text('t'), writer.undoStack(), new Receiver()]
    receiver.general(writer.transact(() => text.insert(0, 'typed')) as Uint8Array)
    const mixed = writer.transact(() => {
      text.insert(0, '€ ')
      text.delete(3, 2)
      text.mark(0, 2, 'bold', true)
    }) as Uint8Array
    for (let end = 0; end < mixed.length; end++) expect(receiver.quick(mixed.slice(0, end))).toBe(false)
    expect(receiver.quick(mixed)).toBe(true)
    expect(receiver.bytes).toEqual(writer.since(new Map()))
    expect(receiver.quick(writer.transact(() => undo.undo()) as Uint8Array)).toBe(false)
  })

  it.each([0, 2 ** 28 - 1, 2 ** 28, 2 ** 31, 2 ** 32 - 1])('reads the replica id %d', (replica) => {
    const writer = new Doc({ replica })
    const type = (): Uint8Array => writer.transact((doc) => doc.text('t').insert(0, 'a')) as Uint8Array
    const receiver = new Receiver()
    receiver.general(type())
    expect(receiver.quick(type())).toBe(true)
    expect(receiver.bytes).toEqual(writer.since(new Map()))
  })

  it('judges for a ledger as the general one does, whichever byte is damaged', () => {
    const writer = new Doc({ replica: 0xf123_4567 })
    const type = (doc: Doc, name: string): Uint8Array =>
      doc.transact(() => doc.text(name).insert(0, 'ab')) as Uint8Array
    const [first, second] = [type(writer, 't'), type(writer, 't')]
    const elsewhere = type(new Doc({ replica: 1 }), 'u')
    // The quick reader only knows the text that the last update was about.
    const verdict = (before: readonly Uint8Array[], last: Uint8Array, update: Uint8Array): unknown => {
      const ledger = new Ledger()
      for (const bytes of before) ledger.admit(ledger.judge(bytes))
      new Ledger().judge(last)
      let judged: unknown
      return codeOf(() => (judged = ledger.judge(update))) ?? judged
    }
    for (const [before, sound] of [[[], first] as const, [[first], second] as const]) {
      for (let at = 0; at < sound.length; at++) {
        for (const byte of [0, 1, 2, 0x0f, 0x10, 0x7f, 0x80, 0x8f, 0xff]) {
          const damaged = sound.slice().fill(byte, at, at + 1)
          expect(verdict(before, first, damaged), `${at} ${byte}`).toEqual(verdict(before, elsewhere, damaged))
        }
      }
    }
  })

  it('leaves a text of an older epoch alone', () => {
    const writer = new Doc({ replica: 1 })
    const reader = new Doc({ replica: 2 })
    reader.apply(writer.transact((doc) => doc.text('t').insert(0, 'old')) as Uint8Array)
    const late = writer.transact((doc) => doc.text('t').insert(3, 'er')) as Uint8Array
    reader.fence('text', 't')
    expect(reader.apply(late)).toEqual([])
    expect(reader.text('t').toString()).toBe('')
  })
})

describe('the update of the last events of a writer', () => {
  it('has the bytes of all that a version without them lacks, or is not given', async () => {
    let given = 0
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), fc.array(fc.nat(3), { maxLength: 8 }), (steps, deeds) => {
        const bundles = bundlesOf(steps)
        const doc = new Doc({ replica: 7 })
        for (const deed of deeds) {
          if (deed === 0) doc.applyAll(bundles.splice(0, 3))
          else if (deed === 1) doc.counter('c').add(1)
          else doc.text('t').insert(0, 'xy')
          doc.commit()
          for (let seq = 0; seq < (doc.version().get(7) ?? 0); seq++) {
            const last = updateOfLast(doc.core.state, 7, seq)
            if (last === undefined) continue
            given++
            expect(last).toEqual(doc.since(new Map(doc.version()).set(7, seq)))
          }
        }
      }),
    )
    expect(given).toBeGreaterThan(200)
  })
})
