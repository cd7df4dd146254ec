/** Warns of problems that fail no call, once for each kind in a process. */
import { systemWarn } from './system.ts'

/** The kinds of problems that have been reported. Tests clear it. */
export const warnedKinds: Set<string> = new Set()

/** The guard of a node sets `method` while a program's method runs. A warning that only its first call gives could make members differ. */
export const runningProgram: { method: unknown } = { method: undefined }

/** `kind` must not contain data of the caller, so that neither the output nor the memory can grow with the input. */
export function warnOnce(kind: string, message: () => string): void {
  if (warnedKinds.has(kind) || runningProgram.method !== undefined) return
  warnedKinds.add(kind)
  systemWarn(message())
}
