/** `mayExceedQuota`, with which a program marks the methods that work off its backlog in a full cluster (ADR 0113). */
import { NitroError } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import type { Transaction } from './program.ts'

/** It is registered, because a program may come from another copy of the package. */
const mark = Symbol.for('nitrostate.mayExceedQuota')

/**
 * Marks a method that only moves or finishes work, such as one that takes a job or stores its result, so that a full cluster
 * can work off its backlog. Do not mark a method that adds work.
 *
 * The method may exceed `quotaBytes` by a quarter or by 16 MiB, and `quotaKeys` by a quarter or by 65,536 keys, whichever
 * is more. All marked methods share this room. Beyond it, and in a shortage of disk or memory, they get `NoSpace`.
 * Set or remove a mark only with a new `version` of the program. Needs flag 27. Throws `InvalidArgument`.
 */
export function mayExceedQuota<Marked extends (tx: Transaction, args: never) => Value | void>(method: Marked): Marked {
  if (typeof method !== 'function')
    throw new NitroError('InvalidArgument', 'mayExceedQuota takes a method of a program')
  // The function itself stays unmarked, since another method or an earlier version may use it too.
  return Object.assign(method.bind(undefined) as Marked, { [mark]: true })
}

export function isMarked(method: unknown): boolean {
  return typeof method === 'function' && mark in method
}
