/** Warns of a caller's mistakes that do not fail the call, once for each kind in a process. */
import { systemWarn } from './system.ts'

/** The kinds of mistakes that have been reported. Tests clear it. */
export const warnedKinds: Set<string> = new Set()

/**
 * The guard of a node sets `method` while a program's method runs. Mistakes are refused then: logs must replay as in release 0.3.0, and a
 * warning that only the first call gives would make members differ.
 */
export const runningProgram: { method: unknown } = { method: undefined }

/** `kind` must not contain data of the caller, so that neither the output nor the memory can grow with the input. */
export function warnOnce(kind: string, message: () => string): void {
  if (warnedKinds.has(kind) || runningProgram.method !== undefined) return
  warnedKinds.add(kind)
  systemWarn(message())
}
