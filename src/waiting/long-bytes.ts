/** Compares and copies many MiB over several turns of the event loop. In one turn that would delay heartbeats and votes. */
import { equalBytes } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { nextTurn } from './pause.ts'

const usualTurnBytes = 512 << 10

/** Resolves with whether two arrays are equal. Neither may change until then. */
export async function equalInTurns(
  scheduler: Scheduler,
  a: Uint8Array,
  b: Uint8Array,
  turnBytes: number = usualTurnBytes,
): Promise<boolean> {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at += turnBytes) {
    if (at > 0) await nextTurn(scheduler)
    if (!equalBytes(a.subarray(at, at + turnBytes), b.subarray(at, at + turnBytes))) return false
  }
  return true
}

/** Resolves with a copy that has a buffer of its own. The bytes must not change until then. */
export async function copyInTurns(
  scheduler: Scheduler,
  bytes: Uint8Array,
  turnBytes: number = usualTurnBytes,
): Promise<Uint8Array> {
  const copy = new Uint8Array(bytes.length)
  for (let at = 0; at < bytes.length; at += turnBytes) {
    if (at > 0) await nextTurn(scheduler)
    copy.set(bytes.subarray(at, at + turnBytes), at)
  }
  return copy
}
