/** Implements the store's `putIfRevision` and `update` as compare-and-swap transactions on one key. */
import { NitroError, isBytes } from '../../base/index.ts'
import type { Clock, Logger, Scheduler } from '../../base/index.ts'
import type {
  BytesLike,
  Change,
  ConditionalOptions,
  ConditionalResult,
  Engine,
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
import { checkNumber, requireNumber } from './input.ts'
import { del, get, put } from './operations.ts'
import { updateRules } from './options.ts'
import { writeWithTtl, ttlOf } from './ttl.ts'

const defaultAttempts = 100
const defaultTimeoutMs = 10_000

/** What an `update` needs to keep to its deadline. */
export interface UpdatePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger?: Logger | undefined
  /** Deadline of an `update` without `timeoutMs`, in milliseconds. Default 10,000. */
  readonly defaultTimeoutMs?: number | undefined
}

/** See `Store.putIfRevision`. */
export async function putIfRevision(
  store: Store,
  name: BytesLike,
  value: BytesLike,
  modRevision: number,
  { lease, signal, timeoutMs }: ConditionalOptions = {},
): Promise<ConditionalResult> {
  const txn = store
    .txn()
    .if(key(name).mod.eq(requireNumber(modRevision, 'modRevision')))
    .then(put(name, value, { lease }))
    .else(get(name))
  const result = await txn.commit({ signal, timeoutMs })
  const { revision } = result
  return result.succeeded ? { succeeded: true, revision } : { succeeded: false, revision, entry: result.results[0] }
}

/** See `Store.update`. */
export async function update(
  store: Store,
  engine: Engine,
  ports: UpdatePorts,
  name: BytesLike,
  change: (entry: Entry | undefined) => Change | Promise<Change>,
  given: UpdateOptions = {},
): Promise<UpdateResult> {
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
  const leftMs = (): number => {
    const ms = untilMs - ports.clock.monotonicMs()
    if (ms > 0) return ms
    throw new NitroError('Timeout', `the update was not done in ${timeoutMs} ms`, { executed: 'no' })
  }
  for (let attempt = 1; attempt <= attempts; attempt++) {
    const value = await within(ports.scheduler, leftMs(), signal, change(before))
    const options = { signal, timeoutMs: leftMs() }
    if (value === undefined || (value === null && before === undefined))
      return { revision: before?.modRevision ?? 0, entry: before, attempts: attempt }
    // The lease is granted only now, so that the time that `change` takes does not count against the key's life.
    const result =
      ttlMs === undefined || value === null
        ? await compareAndSwap(store, own, before, value, lease, options)
        : await writeWithTtl(engine, ports, ttlMs, options, (leased) =>
            compareAndSwap(store, own, before, value, leased.lease, leased),
          )
    if (result.succeeded) return { revision: result.revision, entry: result.entry, attempts: attempt }
    before = result.entry
  }
  throw new NitroError('Conflict', `the key was changed by others in between, ${attempts} times`, {
    details: { attempts },
  })
}

/** Waits for the result of the caller's function, unless the deadline passes or the signal aborts first. */
async function within(
  scheduler: Scheduler,
  leftMs: number,
  signal: AbortSignal | undefined,
  value: Change | Promise<Change>,
): Promise<Change> {
  if (value === null || typeof value !== 'object' || isBytes(value)) {
    signal?.throwIfAborted()
    return value
  }
  const late = (): Error =>
    new NitroError('Timeout', 'the function given to update did not end in time', { executed: 'no' })
  return inTime(scheduler, leftMs, value, signal, late)
}

/** Replaces the record if it has not changed since it was read. Resolves with the key's current record. */
async function compareAndSwap(
  store: Store,
  name: BytesLike,
  before: Entry | undefined,
  value: BytesLike | null,
  lease: number | undefined,
  options: RequestOptions,
): Promise<{ readonly succeeded: boolean; readonly revision: number; readonly entry: GetOpResult }> {
  const keepsLease = lease === undefined && before !== undefined
  const write: Op = value === null ? del(name) : put(name, value, { lease, ignoreLease: keepsLease })
  const txn = store
    .txn()
    .if(key(name).mod.eq(before?.modRevision ?? 0))
    .then(write, get(name))
    .else(get(name))
  const { succeeded, revision, results } = await txn.commit(options)
  return { succeeded, revision, entry: results.at(-1) as GetOpResult }
}
