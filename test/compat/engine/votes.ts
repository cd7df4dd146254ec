/**
 * Checks that a release and this build read the same records from the vote logs of BFT members.
 *
 * No public interface exposes the votes, and a cluster of honest members keeps working even if all of them have lost or
 * misread theirs. Such a member may later contradict itself. This check therefore calls the internal reader of each
 * build.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Certificate, Note, Vote } from '../../../consensus/simplex/index.ts'
import type { RecoveredVoteLog } from '../../../src/replica/simplex/notes.ts'
import { expect } from '../../e2e/harness/index.ts'
import type { Build, Builds } from '../builds.ts'
import { expectSameLines } from '../frozen.ts'
import { loadInternal } from '../internals.ts'

const segmentBytes = 16 << 20
type Reader = Awaited<ReturnType<typeof readerOf>>

/** Fails unless both builds read the same from the votes of all members that `bft.ts` has left in `directory`. */
export async function compareVotes({ released, current }: Builds, directory: string): Promise<string> {
  const incarnations: Record<string, string> = JSON.parse(readFileSync(join(directory, 'incarnations.json'), 'utf8'))
  const [releasedReader, ownReader] = await Promise.all([released, current].map(readerOf))
  const all: string[] = []
  for (const [name, incarnation] of Object.entries(incarnations)) {
    const before = describe(await readVotes(releasedReader, join(directory, name), incarnation))
    const after = describe(await readVotes(ownReader, join(directory, name), incarnation))
    expectSameLines(`in the votes of ${name}, this build`, after, before)
    all.push(...before)
  }
  for (const kind of ['base', 'reserve', 'vote notarize', 'vote finalize', 'certificate', 'proposal', 'batch']) {
    const isRead = all.some((line) => line.startsWith(kind))
    expect(isRead, `the release itself reads no ${kind}`)
  }
  return `${all.length} records are the same`
}

async function readerOf({ path }: Build) {
  const ports = {
    clock: await loadInternal(path, 'base/index.js', 'systemClock'),
    scheduler: await loadInternal(path, 'base/index.js', 'systemScheduler'),
    metrics: await loadInternal(path, 'base/index.js', 'silentMetrics'),
    crypto: await loadInternal(path, 'src/storage/index.js', 'nodeCrypto'),
    files: await loadInternal(path, 'src/storage/index.js', 'nodeFiles'),
  }
  return { ports, Notes: await loadInternal(path, 'src/replica/simplex/notes.js', 'Notes') }
}

/** Reads a copy, since opening a log writes to it. */
async function readVotes({ ports, Notes }: Reader, member: string, incarnation: string): Promise<RecoveredVoteLog> {
  const dataDir = mkdtempSync(`${member}-votes-`)
  cpSync(join(member, 'votes'), join(dataDir, 'votes'), { recursive: true })
  const place = { dataDir, incarnation: Buffer.from(incarnation, 'hex'), segmentBytes }
  const { notes, remembered } = await Notes.open(ports, place, undefined)
  await notes.close()
  rmSync(dataDir, { recursive: true })
  return remembered
}

/** One line for each record. Fields are named here, so that a build may add others to its types. */
function describe({ base, recent, notes, batches }: RecoveredVoteLog): string[] {
  const { epoch, view, hash, nextIndex, logTime, wallTime, certificate } = base
  const proof = certificate === undefined ? 'no certificate' : describeCertificate(certificate)
  return [
    `base ${[epoch, view, hex(hash), nextIndex, logTime, wallTime, proof].join(' ')}`,
    ...[...recent].map(([id, orderedIn]) => `recent batch ${hex(id)} ${orderedIn}`),
    ...notes.map(describeNote),
    ...batches.map((batch) => `batch ${hex(batch)}`),
  ]
}

function describeNote(note: Note): string {
  if (note.type === 'reserve') return `reserve ${note.view}`
  if (note.type === 'vote') return describeVote(note.vote)
  if (note.type === 'certificate') return describeCertificate(note.certificate)
  const { block, proof, vote } = note.proposal
  const place = [block.epoch, block.view, block.parentView, hex(block.parentHash), block.index]
  const content = [block.logTime, block.wallTime, block.batches.map(hex), hex(block.change ?? ''), block.heir]
  return `proposal ${[...place, ...content, describeVote(vote), ...proof.map(describeCertificate)].join(' ')}`
}

function describeCertificate({ kind, epoch, view, hash, votes }: Certificate): string {
  return `certificate ${[kind, epoch, view, hex(hash), ...votes.map(describeVote)].join(' ')}`
}

function describeVote({ kind, epoch, view, hash, clock, wall, signer, signature }: Vote): string {
  const subject = `vote ${kind} by ${signer} in epoch ${epoch} view ${view} clock ${clock} wall ${wall}`
  return `${subject} block ${hex(hash)} signature ${hex(signature)}`
}

/** Hashes are strings of bytes. */
function hex(bytes: string | Uint8Array): string {
  return (typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : Buffer.from(bytes)).toString('hex')
}
