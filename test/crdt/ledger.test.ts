/**
 * `Ledger`, which validates CRDT updates without loading the document: the updates that it accepts and rejects, and the
 * details that it reports.
 */
import { describe, expect, test } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import { Doc, Ledger, ledgerSpansMax } from '../../crdt/index.ts'
import { documentLimits } from '../../execution/index.ts'
import { codeOf, must } from './support.ts'

function bundles(doc: Doc, ...edits: readonly ((doc: Doc) => void)[]): Uint8Array[] {
  return edits.map((edit) => must(doc.transact(edit)))
}

describe('a ledger', () => {
  test('tells how many events of an update are new, and the greatest time among them', () => {
    let now = 5000
    const doc = new Doc({ replica: 1, wallMs: () => now })
    const [first, second] = bundles(
      doc,
      (it) => it.text('t').insert(0, 'hello'),
      (it) => {
        now = 7000
        it.register('r').set(1)
      },
    ) as [Uint8Array, Uint8Array]
    const ledger = new Ledger()
    expect(ledger.judge(first)).toMatchObject({ events: 5, unknown: 5, latestMs: 0 })
    ledger.admit(ledger.judge(first))
    expect(ledger.judge(first)).toMatchObject({ events: 5, unknown: 0, latestMs: 0 })
    expect(ledger.judge(second)).toMatchObject({ events: 1, unknown: 1, latestMs: 7000 })
    const whole = doc.since(new Map())
    expect(ledger.judge(whole)).toMatchObject({ events: 6, unknown: 1, latestMs: 7000 })
    ledger.admit(ledger.judge(whole))
    expect(ledger.judge(whole)).toMatchObject({ events: 6, unknown: 0, latestMs: 0 })
    expect(ledger.events).toBe(6)
  })

  test('names the event that an update lacks, of its own writer or of another', () => {
    const [ann, bob] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
    const [first, second] = bundles(
      ann,
      (it) => it.counter('c').add(1),
      (it) => it.counter('c').add(1),
    ) as [Uint8Array, Uint8Array]
    bob.applyAll([first, second])
    const [third] = bundles(bob, (it) => it.counter('c').add(1)) as [Uint8Array]
    const missing = (ledger: Ledger, update: Uint8Array): unknown => {
      try {
        return ledger.judge(update)
      } catch (error) {
        return isNitroError(error, 'PastMissing') ? error.details : error
      }
    }
    const ledger = new Ledger()
    expect(missing(ledger, second)).toEqual({ rid: 1, seq: 0 })
    ledger.admit(ledger.judge(first))
    expect(missing(ledger, third)).toEqual({ rid: 1, seq: 1 })
    ledger.admit(ledger.judge(second))
    expect(ledger.judge(third)).toMatchObject({ unknown: 1 })
  })

  test('of a document knows its events, and refuses what was made without the version it was compacted at', () => {
    const [ann, bob] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
    bundles(ann, (it) => it.text('t').insert(0, 'some text'))
    bob.merge(ann)
    const [old] = bundles(bob, (it) => it.text('t').insert(0, 'late ')) as [Uint8Array]
    bundles(ann, (it) => it.text('t').delete(0, 5))
    const seen = new Doc({ replica: 3 })
    seen.merge(ann)
    const [late] = bundles(seen, (it) => it.text('t').insert(0, 'new ')) as [Uint8Array]
    const open = Ledger.of(ann.encode())
    expect(open.judge(old)).toMatchObject({ unknown: 5 })
    ann.compact(ann.version())
    const ledger = Ledger.of(ann.encode())
    expect(codeOf(() => ledger.judge(old))).toBe('HistoryCompacted')
    expect(ledger.judge(late)).toMatchObject({ unknown: 4 })
    ledger.admit(ledger.judge(late))
    expect(ledger.judge(late)).toMatchObject({ unknown: 0 })
    expect(codeOf(() => ledger.judge(ann.since(ann.compactedAt)))).toBeUndefined()
  })

  test('refuses a whole document in place of an update, and bytes that are none', () => {
    const doc = new Doc({ replica: 1 })
    bundles(doc, (it) => it.text('t').insert(0, 'some text'))
    doc.compact(doc.version())
    const ledger = new Ledger()
    expect(codeOf(() => ledger.judge(doc.encode()))).toBe('UnsupportedFormat')
    // Skip the envelope: two bytes, the compression method (none), and one byte for the length.
    expect(codeOf(() => ledger.judge(doc.encode().subarray(4)))).toBe('NotCanonical')
    expect(codeOf(() => ledger.judge(new Uint8Array(0)))).toBe('NotCanonical')
  })

  test('takes updates of many writers, and refuses more than it could check in a moment', () => {
    const all = new Doc({ replica: 2 ** 32 - 1 })
    const add = (from: number, to: number): void => {
      const updates: Uint8Array[] = []
      for (let replica = from; replica < to; replica++) {
        updates.push(...bundles(new Doc({ replica }), (it) => it.counter('c').add(1)))
      }
      all.applyAll(updates)
    }
    add(0, ledgerSpansMax)
    const ledger = new Ledger()
    expect(ledger.judge(all.since(new Map()))).toMatchObject({ unknown: ledgerSpansMax })
    add(ledgerSpansMax, ledgerSpansMax + 1)
    expect(codeOf(() => ledger.judge(all.since(new Map())))).toBe('LimitExceeded')
    expect(Ledger.of(all.encode()).events).toBe(ledgerSpansMax + 1)
    expect(documentLimits.updateSpans).toBe(ledgerSpansMax)
  })

  test('finds the same wrong with an update about many places as a document does', () => {
    const doc = new Doc({ replica: 1 })
    doc.map('m').set('k', 1)
    doc.text('a').insert(0, 'one')
    doc.text('b').insert(0, 'two')
    doc.list('c').insert(0, [1, 2])
    const sound = must(doc.commit())
    expect(new Ledger().judge(sound)).toMatchObject({ unknown: 9 })
    let refusals = 0
    for (let at = 0; at < sound.length; at++) {
      for (const bit of [1, 2, 16, 128]) {
        const damaged = sound.slice()
        damaged[at] = (damaged[at] as number) ^ bit
        const other = codeOf(() => new Doc({ replica: 2 }).apply(damaged))
        const own = codeOf(() => new Ledger().judge(damaged))
        if (other !== undefined) expect(own, `${at} ${bit}`).toBeDefined()
        if (own !== undefined) refusals++
      }
    }
    expect(refusals).toBeGreaterThan(50)
  })
})
