/** Implements the store's `putIfRevision` and `update` as compare-and-swap transactions on one key. */
import { NitroError, copyData, isBytes, latin1 } from '../../base/index.ts'
import type { Clock, Logger, Scheduler } from '../../base/index.ts'
import type {
  BytesLike,
  Change,
  ConditionalOptions,
  ConditionalResult,
  Entry,
  GetOpResult,
  Op,
  RequestOptions,
  Store,
  UpdateOptions,
  UpdateResult,
} from '../api/index.ts'
import { inTime } from '../waiting/index.ts'
import { key } from './conditions.ts'
import { checkNumber, keyBytes, requireNumber, ttlOf } from './input.ts'
import { del, get, put } from './operations.ts'
import { updateRules } from './options.ts'
import { UpdateQueue } from './update-queue.ts'
import type { Turn } from './update-queue.ts'

const defaultAttempts = 100
const defaultTimeoutMs = 10_000
/**
 * A function that takes longer than this loses its turn, and does not queue for its next attempt. It would hold up the others, and may
 * even be waiting for one of them. A call that has lost many times gets longer, since only taking turns can then help it.
 */
const turnMsOf = (attempt: number): number => (attempt <= 10 ? 1 : 50)

/** What an `update` needs to keep to its deadline. */
export interface UpdatePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger?: Logger | undefined
  /** Deadline of an `update` without `timeoutMs`, in milliseconds. Default 10,000. */
  readonly defaultTimeoutMs?: number | undefined
}

/** What the updates of one store share. */
export interface Updater {
  readonly store: Store
  readonly ports: UpdatePorts
  /** By key, while calls are waiting. */
  readonly queues: Map<string, UpdateQueue>
}

/** See `Store.putIfRevision`. */
export async function putIfRevision(
  store: Store,
  name: BytesLike,
  value: BytesLike,
  modRevision: number,
  options: ConditionalOptions,
): Promise<ConditionalResult> {
  const { lease, signal, timeoutMs } = options
  const txn = store
    .txn()
    .if(key(name).mod.eq(requireNumber(modRevision, 'modRevision')))
    .then(put(name, value, { lease, ttlMs: ttlOf(options) }))
    .else(get(name))
  const result = await txn.commit({ signal, timeoutMs })
  const { revision } = result
  return result.succeeded ? { succeeded: true, revision } : { succeeded: false, revision, entry: result.results[0] }
}

/** See `Store.update`. */
export async function update(
  updater: Updater,
  name: BytesLike,
  change: (entry: Entry | undefined) => Change | Promise<Change>,
  given: UpdateOptions = {},
): Promise<UpdateResult> {
  const { store, ports } = updater
  updateRules.check(given, 'update')
  const { lease, attempts = defaultAttempts, signal } = given
  const ttlMs = ttlOf(given)
  if (!(checkNumber(attempts, 'attempts') >= 1))
    throw new NitroError('InvalidArgument', 'attempts is 0; it must be 1 or more')
  if (typeof change !== 'function') throw new NitroError('InvalidArgument', 'update takes a function')
  const timeoutMs = given.timeoutMs ?? ports.defaultTimeoutMs ?? defaultTimeoutMs
  const untilMs = ports.clock.monotonicMs() + timeoutMs
  // Copied, because the caller may reuse its buffer meanwhile.
  const own = typeof name === 'string' ? name : new Uint8Array(name)
  let before = await store.get(own, { signal, timeoutMs })
  const late = (): Error => new NitroError('Timeout', `the update was not done in ${timeoutMs} ms`, { executed: 'no' })
  const leftMs = (): number => {
    const ms = untilMs - ports.clock.monotonicMs()
    if (ms > 0) return ms
    throw late()
  }
  let turn: Turn | undefined
  try {
    for (let attempt = 1; attempt <= attempts; attempt++) {
      if (turn !== undefined) {
        await inTime(ports.scheduler, leftMs(), turn.begun, signal, late)
        before = turn.queue.entry
      }
      const current = turn
      // Read first, because the function may change its entry.
      const modRevision = before?.modRevision ?? 0
      let isSlow = false
      const value = await within(ports.scheduler, leftMs(), signal, change(before), turnMsOf(attempt), () => {
        isSlow = true
        current?.end()
      })
      const options = { signal, timeoutMs: leftMs() }
      if (value === undefined || (value === null && before === undefined))
        return { revision: modRevision, entry: before, attempts: attempt }
      const sentMs = ports.clock.monotonicMs()
      const result = await compareAndSwap(store, own, modRevision, value, { lease, ttlMs }, options)
      turn = result.succeeded || isSlow ? undefined : queueOf(updater, own).join()
      const queue = (turn ?? current)?.queue
      queue?.record(result, ports.clock.monotonicMs() - sentMs)
      current?.end()
      if (result.succeeded) return { revision: result.revision, entry: result.entry, attempts: attempt }
      before = result.entry
    }
  } finally {
    turn?.end()
  }
  throw new NitroError('Conflict', `the key was changed by others in between, ${attempts} times`, {
    details: { attempts },
  })
}

function queueOf({ ports, queues }: Updater, name: BytesLike): UpdateQueue {
  const text = latin1(keyBytes(name))
  const queue = queues.get(text) ?? new UpdateQueue(ports.scheduler, () => queues.delete(text))
  queues.set(text, queue)
  return queue
}

/** Waits for the result of the caller's function, unless the deadline passes or the signal aborts first. */
async function within(
  scheduler: Scheduler,
  leftMs: number,
  signal: AbortSignal | undefined,
  value: Change | Promise<Change>,
  turnMs: number,
  endTurn: () => void,
): Promise<Change> {
  if (value === null || typeof value !== 'object' || isBytes(value)) {
    signal?.throwIfAborted()
    // The function of another update may reuse the buffer before this one goes on.
    return copyData(value)
  }
  const late = (): Error =>
    new NitroError('Timeout', 'the function given to update did not end in time', { executed: 'no' })
  const timer = scheduler.after(turnMs, endTurn)
  return inTime(scheduler, leftMs, Promise.resolve(value).then(copyData), signal, late).finally(() => timer.cancel())
}

/** Replaces the record if it has not changed since it was read. Resolves with the key's current record. */
async function compareAndSwap(
  store: Store,
  name: BytesLike,
  modRevision: number,
  value: BytesLike | null,
  { lease, ttlMs }: Pick<UpdateOptions, 'lease' | 'ttlMs'>,
  options: RequestOptions,
): Promise<{ readonly succeeded: boolean; readonly revision: number; readonly entry: GetOpResult }> {
  const keepsLease = lease === undefined && ttlMs === undefined && modRevision !== 0
  const write: Op = value === null ? del(name) : put(name, value, { lease, ttlMs, ignoreLease: keepsLease })
  const txn = store.txn().if(key(name).mod.eq(modRevision)).then(write, get(name)).else(get(name))
  const { succeeded, revision, results } = await txn.commit(options)
  return { succeeded, revision, entry: results.at(-1) as GetOpResult }
}
