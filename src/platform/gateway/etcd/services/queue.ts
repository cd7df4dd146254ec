/**
 * The queue behind etcd's locks and elections, in the same form as etcd's own clients keep it. Each waiter has a key
 * `<name>/<lease in hexadecimal>`, which is attached to its lease. The oldest key is first in the queue. So callers of these services,
 * of etcdctl and of the Go client all share one queue.
 */
import { concatBytes, utf8, isNitroError } from '../../../../../base/index.ts'
import { decodeTxnResult, encodeTxnArgs } from '../../../../../execution/codec.ts'
import type { Condition, KvEntry, Operation, TxnAnswer } from '../../../../../execution/codec.ts'
import type { StreamLogin } from '../node/stream-login.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { prefixRange, writableKey } from '../node/key-range.ts'
import { readRange } from './kv-range.ts'
import { leaseIdOf } from '../node/lease-id.ts'
import { KeyDeletions } from './key-deletions.ts'

/** Time to live of the lease that a caller without a lease gets. Nobody renews this lease. */
const sessionTtlMs = 60_000
const creditBytes = 64 << 10

/** A waiter's key in the queue. */
export interface QueuedKey {
  readonly key: Uint8Array
  /** The store revision that created the key. */
  readonly revision: number
  readonly lease: number
  /** The existing record if the lease was already queued; undefined for a new key. */
  readonly known: KvEntry | undefined
}

/** The answer of a transaction, and the revision after it. */
export type TxnOutcome = TxnAnswer & { readonly revision: number }

/** The queue of one name. */
export class Queue {
  private readonly login: StreamLogin
  private readonly prefix: Uint8Array

  /** Throws RpcError for a name that can't be the beginning of a key. */
  constructor(login: StreamLogin, name: Uint8Array) {
    this.login = login
    this.prefix = concatBytes([name, utf8('/')])
    writableKey(this.prefix)
  }

  /** Enqueues a key for the lease, or returns the key that the lease already has. Throws RpcError, NitroError. */
  async enter(lease: number, value: Uint8Array, { timeoutMs, leaseIds }: CallContext): Promise<QueuedKey> {
    const id = lease === 0 ? await this.newLease(timeoutMs) : leaseIdOf(lease)
    const key = concatBytes([this.prefix, utf8(leaseIds.toEtcd(id).toString(16))])
    const put: Operation = {
      kind: 'put',
      key,
      value,
      lease: id,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    }
    const get: Operation = { kind: 'range', request: { start: key } }
    const answer = await this.txn([createdAt(key, 0)], [put], [get], timeoutMs)
    if (answer.succeeded) return { key, revision: answer.revision, lease: id, known: undefined }
    const [found] = answer.answers
    const known = found?.kind === 'range' ? found.records[0] : undefined
    if (known === undefined) throw refuse('keyNotFound')
    return { key, revision: known.createRevision, lease: id, known }
  }

  private async newLease(timeoutMs: number): Promise<number> {
    const { backend, node } = this.login
    const { id } = await backend.newLeases.grant(node.leases, sessionTtlMs, timeoutMs)
    return id
  }

  /**
   * Waits until the key is first in the queue. It then stays first as long as its lease lives. If the caller gives up,
   * a newly created key is removed. Throws RpcError, also if the key is deleted during the wait.
   */
  async waitUntilFirst(waiter: QueuedKey, call: CallContext): Promise<void> {
    try {
      await this.login.run(async () => {
        for (;;) {
          const before = await this.before(waiter)
          // Read after `before`, so that a caller that is first in the queue is sure that its own key still exists.
          const still = await this.first({ start: waiter.key }, {})
          if (still?.createRevision !== waiter.revision) throw refuse('leaseNotFound')
          if (before === undefined) return
          await this.deletion([before.key, waiter.key], before.at + 1, call.signal)
        }
      })
    } catch (error) {
      if (waiter.known === undefined) await this.leave(waiter.key, waiter.revision).catch(() => undefined)
      throw error
    }
  }

  /** Returns the preceding key in the queue, and the revision at which it was read. */
  private async before({
    revision,
  }: QueuedKey): Promise<{ readonly key: Uint8Array; readonly at: number } | undefined> {
    if (revision <= 1) return undefined
    const { records, revision: at } = await readRange(
      this.login.node.engine,
      { ...prefixRange(this.prefix), sort: 'create', reverse: true, limit: 1, maxCreateRevision: revision - 1 },
      {},
    )
    const [last] = records
    return last === undefined ? undefined : { key: last.key, at }
  }

  /** Waits until one of these keys is deleted at this revision or later. */
  private async deletion(keys: readonly Uint8Array[], from: number, signal: AbortSignal): Promise<void> {
    const deletions = new KeyDeletions(this.login.node.engine, keys, { from, creditBytes })
    try {
      await deletions.next(signal)
    } catch (error) {
      // The events were compacted away, but the next read shows the current queue.
      if (!isNitroError(error, 'Compacted')) throw error
    } finally {
      deletions.close()
    }
  }

  /** The first record in the queue. */
  owner({ timeoutMs }: CallContext): Promise<KvEntry | undefined> {
    return this.first({ ...prefixRange(this.prefix), sort: 'create', limit: 1 }, { timeoutMs })
  }

  private async first(
    request: Parameters<typeof readRange>[1],
    options: Parameters<typeof readRange>[2],
  ): Promise<KvEntry | undefined> {
    const { records } = await readRange(this.login.node.engine, request, options)
    return records[0]
  }

  /** Deletes a waiter's key if it is still the one that was created at this revision. */
  async leave(key: Uint8Array, revision: number, timeoutMs?: number): Promise<TxnOutcome> {
    return this.txn(
      [createdAt(key, revision)],
      [{ kind: 'delete', range: { start: key }, prevKv: false }],
      [],
      timeoutMs,
    )
  }

  async txn(
    conditions: readonly Condition[],
    success: readonly Operation[],
    failure: readonly Operation[],
    timeoutMs: number | undefined,
  ): Promise<TxnOutcome> {
    const args = encodeTxnArgs({ conditions, success, failure })
    return decodeTxnResult(await this.login.node.engine.command('kv', 'txn', args, { timeoutMs }))
  }
}

/** A condition that holds if the key was created at this revision; with 0, if the key does not exist. */
export function createdAt(key: Uint8Array, revision: number): Condition {
  return { target: 'create', range: { start: key }, relation: '=', number: revision }
}
