/**
 * CRDT laws for `Ledger`, which validates updates without loading the document. Any update that it accepts is accepted
 * by every document with the same events.
 */
import * as fc from 'fast-check'
import { isNitroError } from '../../../base/index.ts'
import { Doc, Ledger } from '../../../crdt/index.ts'
import { damage, damaged } from './decoder-laws.ts'
import { cellKinds } from './doc-kinds.ts'
import { docMoves, optionsOf, playDocs } from './doc-history.ts'
import { forge } from './forge.ts'
import { diceOf } from './history.ts'
import type { Law } from './law.ts'
import { codeOf } from '../support.ts'
import { same, sameBytes, show } from './law.ts'
import { sequenceKinds, undoneKinds } from './sequence-kinds.ts'

const kinds = [...cellKinds, ...sequenceKinds, ...undoneKinds]

/** The log rejects updates with later timestamps, and the clocks of documents stop here. */
const latestMsMax = 2 ** 40

/** Stores updates as the log does, applies them to documents in different ways, and compares the documents. */
class UpdateLog {
  readonly ledger: Ledger
  readonly doc: Doc
  private readonly first: Uint8Array
  private readonly kept: Uint8Array[] = []

  /** Begins with a document, by default an empty one. */
  constructor(document: Uint8Array = new Doc({ replica: 0 }).encode()) {
    this.first = document
    this.ledger = Ledger.of(document)
    this.doc = Doc.decode(document, optionsOf(90))
  }

  /** Offers an update to the ledger. If the ledger accepts it, the document must too. Returns the ledger's error. */
  offer(bytes: Uint8Array): string | undefined {
    const { ledger, doc } = this
    let judged
    try {
      judged = ledger.judge(bytes)
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (error.code === 'PastMissing') this.waits(bytes)
      else if (error.code === 'HistoryCompacted')
        same(
          codeOf(() => this.doc.apply(bytes)),
          error.code,
          'the refusal',
        )
      return error.code
    }
    if (judged.latestMs > latestMsMax) return 'InvalidArgument'
    const before = doc.events
    doc.apply(bytes)
    if (doc.pending > 0) throw new Error('the document waits for something that the ledger did not miss')
    same(doc.events - before, judged.unknown, 'the number of new events')
    ledger.admit(judged)
    same(ledger.events, doc.events, 'the number of events')
    this.kept.push(bytes)
    return undefined
  }

  /** Checks that a document keeps an update pending if the ledger found that its dependencies are missing. */
  private waits(bytes: Uint8Array): void {
    const copy = this.doc.fork(91)
    copy.apply(bytes)
    same(copy.pending, 1, 'the number of updates that wait')
  }

  /** Checks that all documents with these events are equal, can be encoded, and accept further edits. */
  finish(): void {
    const { doc, kept, ledger } = this
    const all = Doc.decode(this.first, optionsOf(92))
    all.applyAll(kept)
    same(show(all.value()), show(doc.value()), 'the value of who got all at once')
    const bytes = doc.encode()
    sameBytes(all.encode(), bytes, 'the bytes of who got all at once')
    const copy = Doc.decode(bytes, optionsOf(93))
    same(show(copy.value()), show(doc.value()), 'the value of a copy')
    for (const writer of [doc, copy]) {
      // A forged comment may have a name by which it can't be removed.
      for (const kind of kinds) if (!undoneKinds.includes(kind)) codeOf(() => kind.edit(writer, diceOf(kept.length)))
      const own = writer.commit()
      if (own !== undefined) same(ledger.judge(own).unknown > 0, true, 'an honest change is new')
    }
    same(Ledger.of(bytes).events, ledger.events, 'the number of events of a ledger that begins with the document')
  }
}

/** The laws of `Ledger`. */
export const ledgerLaws: readonly Law[] = [
  {
    id: 'K1',
    says: 'what it takes of forged updates, documents take',
    type: 'ledger',
    concurrentPerRun: 0,
    property: () =>
      fc.property(fc.nat(0x7fff_ffff), (seed) => {
        const dice = diceOf(seed)
        const log = new UpdateLog()
        for (let i = 0; i < 8; i++) log.offer(forge(dice, log.doc.version()))
        log.finish()
      }),
  },
  {
    id: 'K2',
    says: 'it takes honest updates in their order, and of damaged ones only what documents take',
    type: 'ledger',
    concurrentPerRun: 0,
    property: () =>
      fc.property(docMoves(12), damage, fc.nat(kinds.length - 1), fc.nat(), (moves, by, number, seed) => {
        const kind = kinds[number] as (typeof kinds)[number]
        const { docs, bundles } = playDocs(kind, moves)
        const dice = diceOf(seed)
        const honest = new UpdateLog()
        for (const { bytes } of bundles) same(honest.offer(bytes), undefined, 'the verdict on an honest update')
        honest.finish()
        const log = new UpdateLog()
        const differences = docs.map((doc) => doc.since((bundles[dice(bundles.length)] ?? { after: new Map() }).after))
        for (const bytes of [...bundles.map((sent) => sent.bytes), ...differences]) {
          if (dice(3) === 0) log.offer(damaged(bytes, by))
          const other = differences[dice(differences.length)] as Uint8Array
          if (dice(6) === 0)
            log.offer(Uint8Array.of(...bytes.subarray(0, dice(bytes.length)), ...other.subarray(dice(other.length))))
          log.offer(bytes)
        }
        log.finish()
        // Without one update, others lack just the event that follows the last known one.
        const lost = dice(bundles.length + 1)
        const gapped = new UpdateLog()
        for (const { bytes } of bundles.toSpliced(lost, 1)) gapped.offer(bytes)
        gapped.finish()
      }),
  },
  {
    id: 'K3',
    says: 'beginning with a document that has forgotten its first events, it takes and refuses what this document does',
    type: 'ledger',
    concurrentPerRun: 0,
    property: () =>
      fc.property(docMoves(20), damage, fc.nat(kinds.length - 1), fc.nat(), (moves, by, number, seed) => {
        const { docs, bundles } = playDocs(kinds[number] as (typeof kinds)[number], moves)
        const dice = diceOf(seed)
        const all = new Doc(optionsOf(89))
        for (const { bytes } of bundles.slice(0, dice(bundles.length + 1))) all.apply(bytes)
        const stable = dice(3) === 0 ? all.version() : all.stableVersion(docs.map((doc) => doc.version()))
        codeOf(() => (dice(2) === 0 ? all.settle(stable) : all.compact(stable)))
        const log = new UpdateLog(all.encode())
        for (const { bytes } of bundles) {
          if (dice(3) === 0) log.offer(damaged(bytes, by))
          log.offer(bytes)
        }
        for (let i = 0; i < 3; i++) log.offer(forge(dice, log.doc.version()))
        log.finish()
      }),
  },
  {
    id: 'K4',
    says: 'it refuses a deletion of more characters than the document and its updates have bytes',
    type: 'ledger',
    concurrentPerRun: 0,
    property: () =>
      fc.property(fc.integer({ min: 200, max: 2_000 }), (length) => {
        const text = new Doc(optionsOf(1))
        text.text('t').insert(0, 'x'.repeat(length))
        // The deletion names only the event of this writer, of which there are two forms: with the text in its past, and without.
        const [after, alone] = [text.fork(2), new Doc(optionsOf(2))]
        for (const doc of [after, alone]) doc.register('r').set(true)
        const remover = after.fork(3)
        remover.text('t').delete(0, length)
        const deletion = remover.since(after.version())
        same(new UpdateLog(after.encode()).offer(deletion), undefined, 'the verdict with the text')
        same(new UpdateLog(alone.encode()).offer(deletion), 'NotCanonical', 'the verdict without the text')
      }),
  },
]
