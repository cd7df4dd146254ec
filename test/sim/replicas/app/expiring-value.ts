/**
 * The history of one session or cache entry, which says what a read may find. The later of two writes wins, so a read
 * sees one of the writes that no other has certainly replaced. Deadlines follow the wall clocks of the processes.
 */
import type { Clock } from '../../../../base/index.ts'
import { isKeptIn } from './facts.ts'
import type { Call } from './facts.ts'

export interface Write extends Call {
  readonly clock: Pick<Clock, 'wallMs'>
  /** A renewal leaves the value as it is. */
  readonly value: number | 'renewed' | 'removed'
  /** By the wall clock, the value must be there before the first time, and must not be returned from the second on. */
  keptUntilMs: number
  expiresAtMs: number
  /** Whether the store may have skipped the write although it has answered, as it does for a session that has ended. */
  mayBeSkipped?: boolean
}

/** A read that has just been answered. */
export interface Read extends Call {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly startWallMs: number
}

/** Why it is unknown whether a write has taken effect. */
export type Doubt = 'a write had no answer' | 'a write was lost with its cluster' | 'a write came as the session ended'

/** `right` needs no exemption. */
export type Judgement<Excuse = Doubt> = 'right' | 'wrong' | Excuse

export class ExpiringValue {
  readonly writes: Write[] = []

  add(write: Write): Write {
    this.writes.push(write)
    return write
  }

  /** Judges a read that has found nothing. */
  judgeMiss(read: Read, writes: readonly Write[] = this.writes): Judgement<Doubt | 'the clock of a writer was ahead'> {
    const endedBy = (wallMs: number): Write[] => possible(writes, read).filter((one) => one.keptUntilMs <= wallMs)
    const ended = endedBy(read.clock.wallMs())
    if (ended.some((write) => doubtOf(write, read) === undefined)) return 'right'
    if (!writes.some((write) => precedes(write, read))) return firstDoubt(writes, read) ?? 'right'
    // A lease ends by the clock of its writer, whatever the reader's clock says.
    const isEndedForWriter = endedBy(Math.max(...writes.map(({ clock }) => clock.wallMs()))).length > 0
    return firstDoubt(ended, read) ?? (isEndedForWriter ? 'the clock of a writer was ahead' : 'wrong')
  }

  /** Judges whether a value that a read has found is the latest. */
  judgeValue(read: Read, value: number): Judgement {
    const changes = this.writes.filter((write) => write.value !== 'renewed')
    const source = possible(changes, read).find((write) => write.value === value)
    if (source === undefined) return 'wrong'
    const later = changes.filter(({ startMs }) => startMs > source.startMs && startMs < read.startMs)
    return later.length === 0 ? 'right' : (firstDoubt([source, ...later], read) ?? 'right')
  }

  /** Whether every deadline that this value has had was over when the read began. */
  isExpired(read: Read, value: number): boolean {
    const writes = this.writes.filter((write) => write.value === value || write.value === 'renewed')
    return writes.every(({ expiresAtMs }) => expiresAtMs <= read.startWallMs)
  }
}

export function doubtOf(write: Write, read: Read): Doubt | undefined {
  if (write.endMs === Infinity) return 'a write had no answer'
  if (!isKeptIn(read.cluster, write)) return 'a write was lost with its cluster'
  return write.mayBeSkipped === true ? 'a write came as the session ended' : undefined
}

function firstDoubt(writes: readonly Write[], read: Read): Doubt | undefined {
  return writes.map((write) => doubtOf(write, read)).find((doubt) => doubt !== undefined)
}

/** Whether the write has certainly taken effect before the read. */
export function precedes(write: Write, read: Read): boolean {
  return write.endMs < read.startMs && doubtOf(write, read) === undefined
}

/** The writes that may have been the last one before the read. */
function possible(writes: readonly Write[], read: Read): Write[] {
  const replacedMs = Math.max(...writes.filter((write) => precedes(write, read)).map(({ startMs }) => startMs))
  return writes.filter(({ endMs }) => endMs >= replacedMs)
}
