import { expect, test } from 'vitest'
import { silentLogger, silentMetrics, systemClock, systemRandom, systemScheduler } from '../../base/index.ts'
import type { Certificate, Note, Vote } from '../../consensus/simplex/index.ts'
import { openVoteLog } from '../../src/replica/data/vote-log-files.ts'
import type { ReplicaPorts } from '../../src/replica/index.ts'
import { Notes } from '../../src/replica/simplex/notes.ts'
import { MemoryFiles, nodeCrypto } from '../../src/disk/index.ts'

const hash = 'h'.repeat(32)
const base = { epoch: 0, view: 1, hash, nextIndex: 2, logTime: 0, wallTime: 0, certificate: undefined }
const vote = (view: number): Vote => ({
  kind: 'notarize',
  epoch: 0,
  view,
  hash,
  clock: 0,
  wall: 0,
  signer: 1,
  signature: new Uint8Array(64),
})
const proposal = (view: number): Note => {
  const place = { epoch: 0, view, parentView: 1, parentHash: hash, index: 2, logTime: 0, wallTime: 0 }
  const block = { ...place, batches: [hash], change: undefined }
  return { type: 'proposal', proposal: { block, proof: [], vote: vote(view) } }
}

async function places(): Promise<() => ReturnType<typeof Notes.open>> {
  const ports = {
    clock: systemClock,
    scheduler: systemScheduler,
    random: systemRandom,
    crypto: nodeCrypto,
    files: new MemoryFiles(),
    logger: silentLogger,
    metrics: silentMetrics,
  } as unknown as ReplicaPorts
  const place = { dataDir: 'data', incarnation: new Uint8Array(16).fill(7), segmentBytes: 4096 }
  const made = await openVoteLog(ports, place, true)
  await made.close()
  return () => Notes.open(ports, place, base)
}

test('a batch stays as long as the block that a member has voted for, also beside older ones', async () => {
  const open = await places()
  const { notes } = await open()
  const kept = [5, 6, 7].map((view) => ({ note: proposal(view), batches: [new Uint8Array([view])] }))
  await notes.write(kept)
  const certificate: Certificate = { kind: 'finalize', epoch: 0, view: 6, hash, votes: [vote(6)] }
  // Everything up to view 6 is in the log of entries.
  await notes.write([], { base: { ...base, view: 6, certificate }, recent: new Map() })
  await notes.close()
  const { notes: again, remembered } = await open()
  expect(remembered.base.view).toBe(6)
  expect(remembered.batches.map(([view]) => view)).toEqual([7])
  const views = remembered.notes.flatMap((note) => (note.type === 'proposal' ? [note.proposal.block.view] : []))
  expect(views).toEqual([7])
  await again.close()
})

test('a member knows up to where it may have voted, also when the notes of that time are gone', async () => {
  const open = await places()
  const { notes } = await open()
  await notes.write([{ note: { type: 'reserve', view: 9 }, batches: [] }])
  const certificate: Certificate = { kind: 'finalize', epoch: 0, view: 20, hash, votes: [vote(20)] }
  for (const view of [20, 21]) await notes.write([], { base: { ...base, view, certificate }, recent: new Map() })
  await notes.close()
  const { notes: again, remembered } = await open()
  expect(remembered.notes).toContainEqual({ type: 'reserve', view: 9 })
  await again.close()
})
