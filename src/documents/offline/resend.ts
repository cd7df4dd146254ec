/**
 * Sends a kept copy of a document to the cluster. Events keep their ids where possible, so the copies of several devices
 * merge. Otherwise the content is written anew by a writer whose id follows from the copy, so a repeated call adds nothing.
 */
import { NitroError, checksum32, fromLatin1, isNitroError } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import {
  Substitutes,
  copyContent,
  fitsOneUpdate,
  spansIn,
  spansLackedBy,
  updateOfSpans,
} from '../../../crdt/internal.ts'
import { pause } from '../../waiting/index.ts'
import { openState } from '../log.ts'
import type { DocumentLog } from '../log.ts'
import { awaitsFold } from '../sender.ts'
import type { DocumentPorts } from '../sender.ts'

const attemptsMax = 60
const pauseMs = 500

/** Resolves when the document `name` has all of `copy`. Throws `Conflict` if it exists and cannot be merged with it. */
export async function resend(log: DocumentLog, ports: DocumentPorts, name: string, copy: Doc): Promise<void> {
  const { updateBytes } = await log.limits()
  const source = sourceOf(copy, updateBytes)
  for (let attempt = 1; ; attempt++) {
    const state = await log.read(name, 0)
    const present = openState(state, { replica: 0 })
    const known = new Map(present.version())
    if (spansLackedBy(copy, known)?.length === 0) return
    let { created } = state
    if (created !== 0 && ![...source.version().keys()].some((writer) => known.has(writer))) throw taken()
    try {
      for (const update of updatesOf(source, known, updateBytes)) {
        if (Substitutes.of(present).rivalsOf([update]).length > 0) throw taken()
        const args = { key: fromLatin1(name), created, fresh: 0, only: Number(created === 0), lease: 0, update }
        created = (await log.merge(args)).created
      }
      return
    } catch (error) {
      if (isNitroError(error, 'HistoryCompacted')) throw taken()
      // After a conflict, another device may just have sent the same document.
      if (attempt === attemptsMax || !(awaitsFold(error) || isNitroError(error, 'Conflict'))) throw error
      await pause(ports.scheduler, pauseMs)
    }
  }
}

/** A history must fit into one update, because a compaction between two would refuse the concurrent events of the second. */
function sourceOf(copy: Doc, updateBytes: number): Doc {
  const history = copy.compactedAt.size === 0 ? copy.since(new Map()) : undefined
  if (history !== undefined && history.length <= updateBytes && fitsOneUpdate(history, copy.events)) return copy
  const version = [...copy.version()].sort(([a], [b]) => a - b)
  const doc = new Doc({ replica: checksum32(fromLatin1(version.join())) })
  copyContent(copy, doc)
  return doc
}

/** Encodes the events that `known` lacks, and adds them to it. */
function* updatesOf(doc: Doc, known: Map<number, number>, updateBytes: number): Generator<Uint8Array> {
  for (let bytesMax = updateBytes; ;) {
    const lacking = spansLackedBy(doc, known) ?? []
    if (lacking.length === 0) return
    const update = updateOfSpans(doc, lacking, bytesMax)
    const spans = spansIn(update)
    const events = spans.reduce((sum, { length }) => sum + length, 0)
    if (events > 1 && !fitsOneUpdate(update, events)) bytesMax = Math.ceil(bytesMax / 2)
    else {
      for (const { rid, seq, length } of spans) known.set(rid, seq + length)
      yield update
    }
  }
}

function taken(): NitroError {
  const message =
    'the document of this key cannot be merged with the copy: give resend another key, or delete that document first'
  return new NitroError('Conflict', message)
}
