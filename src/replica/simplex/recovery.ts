/**
 * What the recovery from a surviving member needs to know of BFT.
 *
 * A member answers before it writes a final block to its log, so the newest acknowledged writes are only in its vote log.
 * Every valid proposal extends all blocks of earlier views that became final anywhere. So the newest proposal in the vote
 * log, with its ancestors, has all of them that this member holds.
 */
import { latin1 } from '../../../base/index.ts'
import type { Crypto } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { encodeBlock, nextIndexOf } from '../../../consensus/simplex/index.ts'
import type { Block, Note } from '../../../consensus/simplex/index.ts'
import type { VoteLogLocation, VoteLogPorts } from '../data/vote-log-files.ts'
import { readBatch } from './batches.ts'
import type { Batch } from './batches.ts'
import { entriesOf } from './final-log.ts'
import { Notes } from './notes.ts'

type Position = Pick<Entry, 'index' | 'term'>

/** The entries after `last` that only the vote log has. Throws `LogDamaged`. */
export async function unwrittenEntries(
  ports: VoteLogPorts,
  location: VoteLogLocation,
  last: Position,
): Promise<readonly Entry[]> {
  const { notes, remembered } = await Notes.open(ports, location, undefined)
  await notes.close()
  const batches = new Map<string, Batch>()
  for (const bytes of remembered.batches) {
    const batch = readBatch(bytes, 0, ports.crypto)
    batches.set(batch.id, batch)
  }
  const entries: Entry[] = []
  for (const block of newestChain(remembered.notes, last, ports.crypto)) {
    const bodies = block.batches.map((id) => batches.get(id))
    if (!bodies.every((body) => body !== undefined)) break
    entries.push(...entriesOf({ block, hash: '', certificate: undefined, tail: [] }, bodies))
  }
  return entries.filter(({ index }) => index > last.index)
}

/** The blocks from the one that holds the entry after `last` to the newest proposal that has no gap in its ancestors. */
export function newestChain(notes: readonly Note[], last: Position, crypto: Crypto): readonly Block[] {
  const blocks = new Map<string, Block>()
  const notarized = new Set<string>()
  for (const note of notes) {
    if (note.type === 'certificate') notarized.add(note.certificate.hash)
    if (note.type === 'vote' && note.vote.kind === 'finalize') notarized.add(note.vote.hash)
    if (note.type !== 'proposal') continue
    const { block } = note.proposal
    if (block.view >= last.term && nextIndexOf(block) > last.index + 1)
      blocks.set(latin1(crypto.sha256(encodeBlock(block))), block)
  }
  // A Byzantine leader may have proposed two blocks in one view, of which only the notarized one can be final.
  const newestFirst = [...blocks].sort(
    ([hashA, a], [hashB, b]) =>
      b.epoch - a.epoch || b.view - a.view || Number(notarized.has(hashB)) - Number(notarized.has(hashA)),
  )
  for (const [, newest] of newestFirst) {
    const chain: Block[] = []
    for (let block: Block | undefined = newest; block !== undefined; block = blocks.get(block.parentHash)) {
      chain.unshift(block)
      if (block.index <= last.index + 1) return chain
    }
  }
  return []
}
