/** A group's progress in one partition, as an adapter stores it. Moves change it by the rules of the cluster. */
import type { StreamMove, StreamPlace, StreamWaitingKey } from '../../../../api/index.ts'
import type { GroupState } from './group-state.ts'
import type { Mark } from './history.ts'

export interface Checkpoint extends StreamPlace {
  /** The fencing token of the last owner. */
  readonly token: number
  /** The id of that member. Tokens alone repeat in a group that was removed and created again. */
  readonly owner?: string | undefined
  /** Set while the partition has an owner, and after a crash. */
  readonly isRaised: boolean
  /** The last event that was read. */
  readonly mark?: Mark | undefined
  /** Each is behind `next`. */
  readonly keys: readonly (readonly [
    id: number,
    next: number,
    version: number,
    attempts: number,
    crashes: number,
    sinceMs: number,
    dueMs: number,
  ])[]
}

/** A stored checkpoint counts only if it was made after the last rewind. */
export function effective(stored: Checkpoint | undefined, { from, mark, rewoundAt }: GroupState): Checkpoint {
  if (stored !== undefined && stored.token > rewoundAt) return stored
  return { token: 0, isRaised: false, next: from, attempts: 0, mark, keys: [] }
}

/** Goes back to an earlier offset, and forgets the keys that wait from there on. */
export function setBack(checkpoint: Checkpoint, next: number): Checkpoint {
  if (next === checkpoint.next) return checkpoint
  return { ...checkpoint, next, attempts: 0, keys: checkpoint.keys.filter((key) => key[1] < next) }
}

export function waitingKeysOf({ keys }: Checkpoint): StreamWaitingKey[] {
  return keys.map(([id, next, version, attempts, crashes, sinceMs, dueMs]) => ({
    id,
    next,
    version,
    attempts,
    crashes,
    sinceMs,
    dueMs,
  }))
}

/** The offset before which every event is handled. */
export function lowestOf({ next, attempts, keys }: Checkpoint): StreamPlace {
  return keys.length === 0 ? { next, attempts } : { next: Math.min(...keys.map((key) => key[1])), attempts: 0 }
}

/** A move that arrives twice, or after a later one, changes nothing. Returns the same object if no move does. */
export function moved(checkpoint: Checkpoint, moves: readonly StreamMove[]): Checkpoint {
  const keys = new Map(checkpoint.keys.map((key) => [key[0], key]))
  let { next, attempts } = checkpoint
  let isMoved = false
  for (const move of moves) {
    const { waitingKey: key, attempts: tried = 0 } = move
    const isAhead = move.next === next ? tried > attempts : move.next > next
    if (key !== undefined) {
      const [, known, version = 0] = keys.get(key.id) ?? []
      const begins = key.next >= next && key.next < move.next
      if (!(known === undefined ? begins : key.next === known ? key.version > version : key.next > known)) continue
      if (key.next >= Math.max(next, move.next)) keys.delete(key.id)
      else keys.set(key.id, [key.id, key.next, key.version, key.attempts, key.crashes, key.sinceMs, key.dueMs])
    } else if (!isAhead) continue
    else if (move.keepsWaiting !== true) keys.clear()
    if (isAhead) [next, attempts] = [move.next, tried]
    isMoved = true
  }
  return isMoved ? { ...checkpoint, next, attempts, keys: [...keys.values()] } : checkpoint
}
