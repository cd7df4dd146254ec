/**
 * Commits the planner's steps in transactions of bounded size. A transaction succeeds only while the planner is the
 * elected leader, and each step only if its service's desired state is unchanged.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Condition, Leader, Op, Store } from '../../../api/index.ts'
import { del, key, put, txn } from '../../../client/index.ts'
import { placedKey, progressKey, progressPrefix, runsInKey, wantedKey } from '../state/keys.ts'
import { bytesOf } from '../state/values.ts'
import { ownPrefix } from './view-watcher.ts'
import type { Step } from './model.ts'

/** An operation list and a list nested in it may have at most 128 operations together. */
const partsMax = 60
const changesMax = 60
/** The limit over all parts of one transaction. A node applies this many in a few milliseconds. */
const transactionChangesMax = 240

/** A put or, without a value, a delete. `prefix` identifies the watched range that contains the key. */
interface Change {
  readonly prefix: string
  readonly key: string
  readonly value?: Uint8Array | string | undefined
}

/** Changes that are made together, or not at all. */
export interface Part {
  readonly conditions: readonly Condition[]
  readonly changes: readonly Change[]
}

/**
 * The progress is written first, so that a failure is recorded before its instance is removed. Removals precede
 * placements, so that a partly written plan never has too many instances.
 */
export function partsOf(step: Step, isFollowed: boolean): Part[] {
  const { progress } = step
  const noted = { prefix: progressPrefix(step.namespace), key: progressKey(step) }
  const changes: Change[] = [
    ...(progress === undefined ? [] : [{ ...noted, value: progress === null ? undefined : bytesOf(progress) }]),
    ...step.remove.map((place) => ({ prefix: ownPrefix, key: placedKey(place) })),
    ...step.add.map((place) => ({ prefix: ownPrefix, key: placedKey(place), value: bytesOf(place.placed) })),
  ]
  // The desired state in a removed namespace is ignored.
  const conditions = isFollowed ? [key(wantedKey(step)).mod.eq(step.revision)] : []
  const parts: Part[] = []
  for (let at = 0; at < changes.length; at += changesMax) {
    parts.push({ conditions, changes: changes.slice(at, at + changesMax) })
  }
  return parts
}

export const claim = (clusterId: string): Part => ({
  conditions: [key(runsInKey).missing()],
  changes: [{ prefix: ownPrefix, key: runsInKey, value: clusterId }],
})

export const removal = (junk: string): Part => ({ conditions: [], changes: [{ prefix: ownPrefix, key: junk }] })

export interface WriteContext {
  readonly store: Pick<Store, 'txn'>
  readonly leader: Leader
  readonly signal: AbortSignal
  /** A key of this range has changed at this revision. */
  readonly wrote: (prefix: string, revision: number) => void
}

/** Resolves with the parts that were written. Throws `LockLost` if another runner leads, and what a transaction throws. */
export async function write(
  parts: readonly Part[],
  { store, leader, signal, wrote }: WriteContext,
): Promise<Set<Part>> {
  const written = new Set<Part>()
  for (const batch of batchesOf(parts)) {
    const nested = batch.map(({ conditions, changes }) =>
      txn()
        .if(...conditions)
        .then(...changes.map(operationOf)),
    )
    const guarded = store.txn().if(leader.guard())
    const outcome = await guarded.then(...nested).commit({ signal })
    if (!outcome.succeeded) throw new NitroError('LockLost', 'another runner plans')
    for (const [at, part] of batch.entries()) {
      const inner = outcome.results[at]
      if (inner?.succeeded !== true) continue
      written.add(part)
      // Deleting a missing key produces no watch event, so do not wait for one.
      for (const [index, { prefix }] of part.changes.entries()) {
        const result = inner.results[index]
        if (result !== undefined && !('deleted' in result && result.deleted === 0)) wrote(prefix, outcome.revision)
      }
    }
  }
  return written
}

function operationOf({ key: name, value }: Change): Op<{ readonly deleted: number } | { readonly previous: unknown }> {
  return value === undefined ? del(name) : put(name, value)
}

function* batchesOf(parts: readonly Part[]): Generator<Part[]> {
  let batch: Part[] = []
  let changes = 0
  for (const part of parts) {
    if (batch.length === partsMax || changes + part.changes.length > transactionChangesMax) {
      yield batch
      batch = []
      changes = 0
    }
    batch.push(part)
    changes += part.changes.length
  }
  if (batch.length > 0) yield batch
}
