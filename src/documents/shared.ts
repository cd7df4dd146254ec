/**
 * Changes that several processes have before the log does. Each of them may bring such a change into the log, which takes an event once. So
 * it must keep its name: it is made again only if it can never come in as it is, and only by its own device.
 */
import { isNitroError } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { hasPastOf, spansIn, spansOfWriter, updateOfSpans } from '../../crdt/internal.ts'
import type { Anchoring } from './anchoring.ts'
import { newWriter } from './open-changes.ts'
import type { OpenChange, Writer } from './open-changes.ts'
import { ChangeReceipt } from './receipt.ts'

export function isShared({ writer, from }: OpenChange): boolean {
  return from < writer.shared
}

export function countOf(doc: Doc, writer: number): number {
  return doc.core.state.graph.nextSeq(writer)
}

/** Others may have the writer's events below this number from now on. */
export function markShared(writer: Writer, upTo: number): void {
  writer.shared = upTo
  writer.sent = Math.max(writer.sent, upTo)
}

/**
 * Takes in updates that the log may lack. Their new events are open, and foreign unless their writer is known as an own one. `taken` runs
 * before the program hears of them, and so before it builds on them. Throws as `Doc.apply`.
 */
export function takeShared(
  { copy, changes }: Anchoring,
  updates: readonly Uint8Array[],
  origin: 'local' | 'remote',
  taken: () => void,
): void {
  const { graph } = copy.doc.core.state
  const before = graph.length
  copy.take(updates, origin, () => {
    const bytesEach = updates.reduce((sum, { length }) => sum + length, 0) / (graph.length - before)
    const writers = new Map(changes.writers().map((writer) => [writer.replica, writer]))
    for (const { rid, seq: from, length } of graph.spans(before, graph.length)) {
      const writer = writers.get(rid) ?? { ...newWriter(rid), anchored: from, isForeign: true }
      writers.set(rid, writer)
      markShared(writer, from + length)
      const bytes = Math.ceil(bytesEach * length)
      changes.add({ writer, from, upTo: from + length, bytes, update: undefined, receipts: [], isInitial: false })
    }
    taken()
  })
}

/** Tries a refused change of `old` once more under its name; undefined if the copy has it, or can't take it. */
export function reopen(anchoring: Anchoring, old: Doc, change: OpenChange): ChangeReceipt | undefined {
  const { copy, changes, parts, sender, ended } = anchoring
  const kept = ended === undefined ? keepShared(old, [change], copy.doc.fork(0)).get(change) : undefined
  if (kept === undefined) return undefined
  const receipt = new ChangeReceipt(parts.ports.scheduler, () => sender.hasten())
  const writer = changes.writers().find(({ replica }) => replica === kept.writer.replica) ?? kept.writer
  copy.take([kept.update], 'local', () => {
    markShared(writer, kept.upTo)
    changes.add({ ...kept, writer, receipts: [receipt] })
    parts.journal?.replaces(writer.replica)
    parts.journal?.addShared(kept.update)
  })
  sender.wake()
  return receipt
}

/** A change that stays as it is in another copy. */
export type KeptChange = OpenChange & { readonly update: Uint8Array }

/** Puts into `log` those of the changes of `old` that it lacks, and can take as they are. Returns what has become of each. */
export function keepShared(old: Doc, changes: readonly OpenChange[], log: Doc): Map<OpenChange, KeptChange> {
  const kept = new Map<OpenChange, KeptChange>()
  const writers = new Map<Writer, Writer>()
  for (const change of changes) {
    const { replica, isForeign } = change.writer
    const from = countOf(log, replica)
    if (from < change.from || from >= change.upTo) continue
    const update = updateOfSpans(old, spansOfWriter(old, replica, from, change.upTo))
    try {
      if (!hasPastOf(log, spansIn(update))) continue
      log.load([update])
    } catch (error) {
      if (isNitroError(error)) continue
      throw error
    }
    const writer = writers.get(change.writer) ?? { ...newWriter(replica), anchored: from, isForeign }
    writers.set(change.writer, writer)
    markShared(writer, change.upTo)
    kept.set(change, { ...change, writer, from, update })
  }
  return kept
}
