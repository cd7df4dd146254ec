/**
 * Lets the log find the rival of a substitute without opening the document. Releases before 0.4.0 commit their peers'
 * substitutes without looking for one.
 */
import { openEnvelope } from '../doc/envelope.ts'
import type { Ledger } from '../doc/ledger.ts'
import { substitutesIn, substitutesInHistory } from './substitutes.ts'

/**
 * Whether a valid update begins a substitute at an event that another one has reached. `stored` returns the document of the
 * ledger, and is called only for an update that begins a substitute.
 */
export function beginsRival(
  ledger: Ledger,
  update: Uint8Array,
  stored: () => { readonly base: Uint8Array; readonly updates: readonly Uint8Array[] },
): boolean {
  const counts = ledger['counts']
  if (!ledger['isCompacted']) return false
  const begun = substitutesIn(update).filter(({ rid }) => counts.nextSeq(rid) === 0)
  if (begun.length === 0) return false
  const { base, updates } = stored()
  // A rival within the snapshot was known to the device that made the update.
  const known = [...substitutesInHistory(openEnvelope(base, undefined)), ...updates.flatMap(substitutesIn)]
  const ends = new Map<number, number>()
  for (const { rid, origin, from, start } of known) {
    const events = counts.nextSeq(rid) - start
    if (events > 0) ends.set(origin, Math.max(from + events, ends.get(origin) ?? 0))
  }
  return begun.some(({ origin, from }) => from < (ends.get(origin) ?? 0))
}
