/** Defines when an instance keeps crashing, for the runner that counts, the planner that rolls back, and the warnings. */
import type { ExitStatus, Report } from './model.ts'

const crashesMax = 3
/** A process that has run this long ends a series of crashes. */
export const stableMs = 600_000

/** Exit code 0 is no crash, nor is an unknown status, as after a reboot. */
export function isCrash({ code, signal, failedLiveness }: ExitStatus): boolean {
  return failedLiveness === true || signal !== null || (code ?? 0) !== 0
}

export const keepsCrashing = ({ crashes = 0 }: Report): boolean => crashes >= crashesMax
