/**
 * The vote log of a BFT member, in `votes/` of the data directory. Its records (`Note`) are the member's own votes, the
 * certificates by which it entered its views, and the blocks that it voted for, with their batches. A member that lost
 * them might sign two blocks of one view.
 *
 * The first byte of an entry is its kind:
 *
 *   0 note    a record of the core, see `encodeNote`
 *   1 batch   in its wire encoding
 *   2 base    the last reserved view, and how far the entry log is durable; records of earlier views are obsolete
 */
import { ByteReader, ByteWriter, NitroError, fromLatin1, latin1 } from '../../../base/index.ts'
import { decodeCertificate, decodeNote, encodeCertificate, encodeNote } from '../../../consensus/simplex/index.ts'
import type { Base, Note } from '../../../consensus/simplex/index.ts'
import type { DurableLog } from '../../disk/index.ts'
import type { MemberData } from '../data/member-data.ts'
import { openVoteLog } from '../data/vote-log-files.ts'
import type { VoteLogLocation, VoteLogPorts } from '../data/vote-log-files.ts'

const kinds = { note: 0, batch: 1, base: 2 } as const

/** The final block from which a restart resumes, and the ids of the batches ordered shortly before. */
export interface RecoveryPoint {
  readonly base: Base
  readonly recent: ReadonlyMap<string, number>
}

export interface RecoveredVoteLog extends RecoveryPoint {
  readonly notes: readonly Note[]
  readonly batches: readonly Uint8Array[]
}

/** A record, and the batches that it refers to. */
export interface NoteWithBatches {
  readonly note: Note
  readonly batches: readonly Uint8Array[]
}

interface NotePosition {
  readonly index: number
  readonly view: number
}

/** Returns the initial base of a member that has not taken part in consensus yet; undefined if it has. */
export function foundingOf({ log, machine, position }: MemberData, clusterId: string): Base | undefined {
  const isNew = log.lastIndex() === log.firstIndex() - 1 && machine?.appliedIndex === log.lastIndex()
  if (!isNew) return undefined
  const { index, term } = position
  const times = { logTime: machine.logTime, wallTime: 0 }
  return { epoch: 0, view: term, hash: clusterId, nextIndex: index + 1, ...times, certificate: undefined }
}

export class Notes {
  readonly log: DurableLog
  private next: number
  /** The records of views that the durable entry log does not cover yet, oldest first. */
  private live: NotePosition[] = []
  /** The last reserved view. Each base record repeats it, so that it survives compaction. */
  private reservedUntil = 0

  /**
   * Opens and reads the vote log. `founding` is the initial base; undefined if the member has taken part before. Throws
   * `LogDamaged`.
   */
  static async open(
    ports: VoteLogPorts,
    place: VoteLogLocation,
    founding: Base | undefined,
  ): Promise<{ readonly notes: Notes; readonly remembered: RecoveredVoteLog }> {
    const log = await openVoteLog(ports, place, false)
    const notes = new Notes(log)
    const isNew = log.lastIndex() < log.firstIndex()
    if (isNew && founding !== undefined) await notes.write([], { base: founding, recent: new Map() })
    return { notes, remembered: notes.read() }
  }

  private constructor(log: DurableLog) {
    this.log = log
    this.next = log.lastIndex() + 1
  }

  private read(): RecoveredVoteLog {
    const entries = this.log.entries(this.log.firstIndex(), this.next, Number.MAX_SAFE_INTEGER)
    if (typeof entries === 'string') throw new NitroError('LogDamaged', 'the votes of this member can not be read')
    let recoveryPoint: RecoveryPoint | undefined
    const notes: Note[] = []
    const batches: Uint8Array[] = []
    for (const { data, index } of entries) {
      const body = data.subarray(1)
      if (data[0] === kinds.batch) batches.push(body.slice())
      else if (data[0] === kinds.base) {
        const reader = new ByteReader(body)
        const reserve = { type: 'reserve', view: reader.u64() } as const
        notes.push(reserve)
        this.keep(reserve, index)
        recoveryPoint = readRecoveryPoint(reader)
      } else {
        const note = decodeNote(body)
        notes.push(note)
        this.keep(note, index)
      }
    }
    if (recoveryPoint === undefined)
      throw new NitroError('LogDamaged', 'the vote log of this member has no base record')
    return { ...recoveryPoint, notes, batches }
  }

  /**
   * Makes records durable. With `recoveryPoint`, up to which the entry log is durable, it also compacts older records.
   */
  async write(notes: readonly NoteWithBatches[], recoveryPoint?: RecoveryPoint): Promise<void> {
    const bodies: Uint8Array[] = []
    const add = (kind: number, body: Uint8Array): void => {
      const data = new Uint8Array(1 + body.length)
      data[0] = kind
      data.set(body, 1)
      bodies.push(data)
    }
    for (const { batches, note } of notes) {
      for (const batch of batches) add(kinds.batch, batch)
      this.keep(note, this.next + bodies.length)
      add(kinds.note, encodeNote(note))
    }
    if (recoveryPoint !== undefined) add(kinds.base, encodeBase(this.reservedUntil, recoveryPoint))
    const entries = bodies.map((data, at) => ({ index: this.next + at, term: 1, type: 'normal' as const, data }))
    this.next += entries.length
    await this.log.write({ entries, hardState: { term: 1, vote: 0, commit: 0 } })
    if (recoveryPoint !== undefined) await this.compact(recoveryPoint.base.view)
  }

  private keep(note: Note, index: number): void {
    if (note.type === 'reserve') this.reservedUntil = Math.max(this.reservedUntil, note.view)
    else this.live.push({ index, view: viewOf(note) })
  }

  /** Drops the records of views up to this one. A record's batches are stored right before it, and stay with it. */
  private async compact(view: number): Promise<void> {
    this.live = this.live.filter((one) => one.view > view)
    const first = this.live[0]?.index ?? this.next - 1
    const batches = this.batchesBefore(first)
    await this.log.compact(first - batches - 1)
  }

  private batchesBefore(index: number): number {
    let count = 0
    for (let at = index - 1; at >= this.log.firstIndex(); at--, count++) {
      const found = this.log.entries(at, at + 1, Number.MAX_SAFE_INTEGER)
      if (typeof found === 'string' || found[0]?.data[0] !== kinds.batch) break
    }
    return count
  }

  close(): Promise<void> {
    return this.log.close()
  }
}

function viewOf(note: Exclude<Note, { type: 'reserve' }>): number {
  if (note.type === 'vote') return note.vote.view
  return note.type === 'certificate' ? note.certificate.view : note.proposal.block.view
}

function encodeBase(reservedUntil: number, { base, recent }: RecoveryPoint): Uint8Array {
  const writer = new ByteWriter(512)
  writer.u64(reservedUntil)
  writer.uint(base.epoch)
  writer.u64(base.view)
  writer.raw(fromLatin1(base.hash))
  writer.u64(base.nextIndex)
  writer.u64(base.logTime)
  writer.u64(base.wallTime)
  writer.blob(base.certificate === undefined ? new Uint8Array(0) : encodeCertificate(base.certificate))
  writer.uint(recent.size)
  for (const [id, view] of recent) {
    writer.raw(fromLatin1(id))
    writer.u64(view)
  }
  return writer.take()
}

function readRecoveryPoint(reader: ByteReader): RecoveryPoint {
  const epoch = reader.uint()
  const view = reader.u64()
  const hash = latin1(reader.raw(32))
  const nextIndex = reader.u64()
  const logTime = reader.u64()
  const wallTime = reader.u64()
  const proof = reader.blob()
  const certificate = proof.length === 0 ? undefined : decodeCertificate(proof)
  const recent = new Map<string, number>()
  for (let left = reader.uint(); left > 0; left--) recent.set(latin1(reader.raw(32)), reader.u64())
  reader.finish()
  return { base: { epoch, view, hash, nextIndex, logTime, wallTime, certificate }, recent }
}
