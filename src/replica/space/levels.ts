/** The levels of a member's disk and memory, and the size of a state as far as it decides them. */
import type { Machine, Shortage } from '../../../execution/index.ts'
import type { DiskSpace } from '../../disk/index.ts'

export type Resource = Shortage['resource']
export type Footprint = Machine['space']['footprint']
export type Reclaimed = NonNullable<Machine['space']['shortages']['reclaimed']>

/** A `short` member reports, a `full` one is suspended if the others can spare it, and an `exhausted` one is about to die. */
export const levels = { ok: 0, short: 1, full: 2, exhausted: 3 } as const

export type Level = (typeof levels)[keyof typeof levels]

/**
 * The level of a disk. It is full sooner than storage says, because entries that were received are still to be written
 * to the log and the state. It stays full until there is room for the burst of entries with which a member catches up.
 */
export function diskLevelOf(disk: DiskSpace, before: Level): Level {
  if (disk.level === 'ok') return levels.ok
  const { reserveBytes, shortBytes } = disk.limits
  if (disk.availableBytes < reserveBytes / 4) return levels.exhausted
  const beyondBytes = before >= levels.full ? Math.min(reserveBytes, shortBytes / 2) : -reserveBytes / 8
  return disk.availableBytes < reserveBytes + beyondBytes ? levels.full : levels.short
}

export interface StateSize {
  /** With the history. */
  readonly bytes: number
  readonly keys: number
}

/** Undefined while the member has no state. */
export function sizeOf(machine: Machine | undefined): StateSize | undefined {
  if (machine === undefined) return undefined
  const { bytes, historyBytes, keys } = machine.space
  return { bytes: bytes + historyBytes, keys }
}

/** Whether a state has fallen below a share of its former size, in bytes or in keys. */
export function hasShrunk(now: StateSize, before: StateSize, share: number): boolean {
  return now.bytes < share * before.bytes || now.keys < share * before.keys
}
