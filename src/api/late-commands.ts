/**
 * Tells for how long a command that was given up can still overtake later commands of its process.
 *
 * A copy of it may be under way. The machine refuses that copy once it has seen a command whose `answeredUpTo` has reached the
 * copy's number. But `answeredUpTo` stays below that number while an earlier command, with a later deadline, is unanswered.
 */
import { isError } from '../../base/index.ts'

/** By the error of the command. Commands that time out together share their error. */
const ends = new WeakMap<object, Promise<void>>()

/** The commands of one session that were given up, and that `answeredUpTo` has not reached. */
export class LateCommands {
  private readonly waits = new Map<object, { readonly seq: number; readonly end: () => void }>()

  add(reason: unknown, seq: number): void {
    if (!isError(reason)) return
    const known = this.waits.get(reason)
    if (known !== undefined) this.waits.set(reason, { seq: Math.max(seq, known.seq), end: known.end })
    else ends.set(reason, new Promise((end) => this.waits.set(reason, { seq, end })))
  }

  /** Call with the new `answeredUpTo`, or with Infinity if the session is gone. */
  pass(answeredUpTo: number): void {
    if (this.waits.size === 0) return
    for (const [reason, { seq, end }] of this.waits) if (seq <= answeredUpTo && this.waits.delete(reason)) end()
  }
}

/** Resolves once the command that has failed with this error takes effect before all new commands, or never. */
export function whenOrdered(error: unknown): Promise<void> | undefined {
  return isError(error) ? (ends.get(error) ?? whenOrdered(error.cause)) : undefined
}
