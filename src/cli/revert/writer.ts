/**
 * Writes the plan of a revert to the cluster. Each key is a nested transaction that is guarded by the key's revision, so a key
 * that somebody has changed since the comparison stays as it is, and does not hold up the others.
 */
import { emptyBytes, isNitroError } from '../../../base/index.ts'
import { defaultLimits } from '../../../execution/index.ts'
import type { Op } from '../../api/index.ts'
import { del, key as keyIs, put, range, txn } from '../../store/index.ts'
import { isChange, noCounts } from './plan.ts'
import type { Action, Counts, Plan, Step } from './plan.ts'
import type { Scope } from './sources.ts'

export interface WriterOptions {
  /** Called before the first write if the plan does not fit into one transaction. */
  readonly onSeveral: () => Promise<void>
  /** Called for each key that differs and is left as it is. */
  readonly onLeft: (key: Uint8Array, reason: Action) => Promise<void>
}

interface Change extends Step {
  readonly value: Uint8Array
}

/**
 * The most that one transaction takes, unless it has a single change. The nested transactions count as one operation, and the
 * bytes leave room in the largest command for the encoding.
 */
const capacity = { keys: defaultLimits.transactionOps - 1, bytes: 1_500_000 } as const
const transactionsAtOnce = 4

export class PlanWriter {
  /** What has happened to the keys so far. */
  readonly counts: Counts = noCounts()
  /** The number of transactions that have changed something. */
  transactions = 0
  /** The revision of the last of them, or 0. */
  revision = 0
  private readonly scope: Scope
  private readonly options: WriterOptions

  constructor(scope: Scope, options: WriterOptions) {
    this.scope = scope
    this.options = options
  }

  /** If it throws, no transaction is under way any more, but one that has timed out may still take effect. */
  async write(plan: Plan): Promise<void> {
    let round: Change[][] = []
    let count = 0
    for await (const batch of this.batchesOf(plan)) {
      if (++count === 2) await this.options.onSeveral()
      if (round.push(batch) < transactionsAtOnce) continue
      await this.commitAll(round)
      round = []
    }
    if (round.length > 0) await this.commitAll(round)
  }

  private async *batchesOf(plan: Plan): AsyncIterable<Change[]> {
    let batch: Change[] = []
    let batchBytes = 0
    for await (const step of plan.steps()) {
      if (!isChange(step.action)) {
        await this.record(step, step.action)
        continue
      }
      const value = step.action === 'delete' ? emptyBytes : this.scope.copy.valueOf(step.key)
      // The key stands in the guard and in up to two operations.
      const bytes = 3 * step.key.length + value.length
      if (batch.length === capacity.keys || (batch.length > 0 && batchBytes + bytes > capacity.bytes)) {
        yield batch
        batch = []
        batchBytes = 0
      }
      batch.push({ ...step, value })
      batchBytes += bytes
    }
    if (batch.length > 0) yield batch
  }

  private async commitAll(batches: readonly (readonly Change[])[]): Promise<void> {
    this.scope.signal.throwIfAborted()
    const outcomes = await Promise.allSettled(batches.map((batch) => this.commit(batch)))
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
  }

  private async commit(batch: readonly Change[]): Promise<void> {
    if (batch.length === 0) return
    const { store, timeoutMs } = this.scope
    const outcome = await store
      .txn()
      .then(...batch.map(guarded))
      .commit({ timeoutMs })
      .catch((error: unknown) => this.recover(batch, error))
    if (outcome === undefined) return
    const results = outcome.results as readonly Guarded[]
    if (results.some(({ succeeded }) => succeeded)) {
      this.transactions++
      this.revision = Math.max(this.revision, outcome.revision)
    }
    for (const [at, change] of batch.entries()) {
      const { succeeded, results: answers } = results[at] as Guarded
      const isDone = succeeded || answers[0]?.count === 0
      await this.record(change, isDone ? change.action : 'conflict')
    }
  }

  /** Commits what can be saved of a refused transaction, or throws the error. */
  private async recover(batch: readonly Change[], error: unknown): Promise<undefined> {
    if (!isNitroError(error)) throw error
    const ended = error.code === 'LeaseNotFound' ? batch.filter(({ lease }) => lease === error.details['lease']) : []
    const isTooLarge = ['RequestTooLarge', 'ValueTooLarge', 'KeyTooLarge'].includes(error.code)
    if (ended.length > 0) {
      for (const change of ended) await this.record(change, 'lease-ended')
      await this.commit(batch.filter((change) => !ended.includes(change)))
    } else if (batch.length > 1 && (isTooLarge || error.code === 'LimitExceeded')) {
      // Embedded nodes may have lower limits than the defaults.
      await this.commit(batch.slice(0, batch.length >> 1))
      await this.commit(batch.slice(batch.length >> 1))
    } else if (isTooLarge) await this.record(batch[0] as Change, 'too-large')
    else throw error
  }

  private async record({ key }: Step, action: Action): Promise<void> {
    this.counts[action]++
    this.scope.onProgress(1)
    if (!isChange(action)) await this.options.onLeft(key, action)
  }
}

/** The result of {@link guarded}. A deletion whose guard fails counts the key, since somebody else may have deleted it. */
interface Guarded {
  readonly succeeded: boolean
  readonly results: readonly { readonly count?: number }[]
}

function guarded({ action, key, value, modRevision, lease }: Change): Op {
  const guard = txn().if(keyIs(key).mod.eq(modRevision))
  if (action === 'delete') return guard.then(del(key)).else(range({ key, countOnly: true }))
  return guard.then(put(key, value, { lease }))
}
