/**
 * Shortens the history before a shortage, for the sake of bounded caches. An evicted entry keeps its room while it is in the
 * history, so a cache of any size would otherwise fill a small disk.
 */
import { ByteWriter } from '../../../base/index.ts'
import { encodeCompactArgs } from '../../../execution/codec.ts'
import { encodeCommand } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Headroom, Headrooms } from '../../api/codec.ts'
import type { MemberContext } from '../part/member-context.ts'

/** Caches stop writing at 15 % of spare room, and evict at 80 % of live data. So one of the two always gives way. */
const spareShareMin = 0.25
const historyShareMax = 0.04
/** The state takes more than it counts. If even more than this is lacking, other programs have taken the room, and no compaction helps. */
const takenPerCountedByte = 4
/** Revisions stay at least this long, so that watches which are not behind go on. */
const delayMs = 1_000

export class EarlyCompaction {
  private readonly options: Pick<MemberContext, 'ports' | 'submit'>
  private noted: { readonly revision: number; readonly dueMs: number } | undefined
  private isProposing = false

  constructor(options: Pick<MemberContext, 'ports' | 'submit'>) {
    this.options = options
  }

  /** Halves the history each second while it takes room that is needed. A negative `spare` says how much is lacking. */
  review(machine: Machine, { disk, memory }: Headrooms): void {
    const { noted } = this
    const nowMs = this.options.ports.clock.monotonicMs()
    if (this.isProposing || nowMs < (noted?.dueMs ?? 0)) return
    const { compactRevision, revision, space } = machine
    const isNeeded = isInTheWay(disk) || isInTheWay(memory)
    this.noted = isNeeded ? { revision, dueMs: nowMs + delayMs } : undefined
    if (!isNeeded || noted === undefined) return
    const upTo = space.revisionToHalveHistory(noted.revision)
    if (upTo > compactRevision) this.propose(upTo)
  }

  /** If the compaction fails, caches decline their entries until the history is shorter. */
  private propose(revision: number): void {
    const writer = new ByteWriter(32)
    encodeCommand(writer, { program: 'kv', method: 'compact', args: encodeCompactArgs(revision), caller: 'owner' })
    const ended = (): void => void (this.isProposing = false)
    this.isProposing = true
    this.options.submit(writer.take(), { completed: ended, failed: ended })
  }
}

function isInTheWay({ live, history, spare }: Headroom): boolean {
  if (-spare > takenPerCountedByte * (live + history)) return false
  const room = live + history + Math.max(0, spare)
  return spare < spareShareMin * room && history > historyShareMax * room
}
