/** The levels of a member's disk and memory, and the size of a state as far as it decides them. */
import type { Machine, Shortage } from '../../../execution/index.ts'

export type Resource = Shortage['resource']

/** A `short` member reports, a `full` one is suspended if the others can spare it, and an `exhausted` one is about to die. */
export const levels = { ok: 0, short: 1, full: 2, exhausted: 3 } as const

export type Level = (typeof levels)[keyof typeof levels]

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
