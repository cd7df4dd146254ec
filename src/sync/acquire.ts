/**
 * The client side of acquiring a lock or another sync resource. An acquisition ends in a grant, or in a failure that
 * leaves nothing behind in the cluster.
 *
 * Each acquisition has a random id in the state machine. A request can fail in many ways: its response is lost, it is
 * aborted in flight or in the queue, or its grant arrives too late to rely on. In each case, cancelling the id removes
 * the acquisition, whether it is waiting or granted. If the cancel overtakes the request, the state machine remembers
 * it and rejects the request. The cancel is retried until it is acknowledged or the session ends, so no orphaned waiter
 * or holder remains.
 */
import { NitroError, equalBytes, isNitroError, latin1, processLabel, utf8, timerMsMax } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import {
  acquireIdBytes,
  decodeAcquireResult,
  decodeInspectResult,
  decodeSyncEntry,
  encodeAcquireArgs,
  encodeInspectArgs,
  encodeReleaseArgs,
  encodeSyncCancelArgs,
  syncKey,
} from '../../execution/codec.ts'
import type { SyncHolding, SyncResource } from '../../execution/codec.ts'
import type { AcquireOptions, RequestOptions } from '../api/index.ts'
import { ElapsedTime, inTime, onAbort, unlessAborted } from '../waiting/index.ts'
import { inChildSpan, isTracing } from '../tracing/index.ts'
import { untilConfirmed } from './confirmed-wait.ts'
import type { KeyEntries } from './confirmed-wait.ts'
import { Grant } from './grant.ts'
import { watchKeys } from './key-watch.ts'
import { checkAcquire, waitTimeoutError } from './options.ts'
import type { AcquireRequest } from './options.ts'
import type { SyncPorts } from './ports.ts'
import { SessionPool } from './shared-session.ts'
import type { SharedSession } from './shared-session.ts'
import { Waiters } from './waiters.ts'
import { kindOf, text } from './names.ts'

const retryMs = 250
/** How many sessions to try if each turns out to have expired. */
const sessionTries = 3

/** One acquisition in progress. */
interface Attempt {
  readonly wanted: AcquireRequest
  readonly options: AcquireOptions
  readonly shared: SharedSession
  readonly acquireId: Uint8Array
  readonly stop: AbortController
  /** Whether the cluster has an entry for this acquisition, as far as is known here. */
  entered: boolean
}

export class Acquirer {
  readonly ports: SyncPorts
  readonly waiters: Waiters = new Waiters()
  private readonly pool: SessionPool
  private readonly time: ElapsedTime
  private defaultLabel: Uint8Array
  private closed = false

  constructor(ports: SyncPorts) {
    this.ports = ports
    this.pool = new SessionPool(ports)
    this.time = new ElapsedTime(ports)
    this.defaultLabel = utf8(processLabel(ports.random))
  }

  /** Whether the node or client has begun to close. The errors that follow from that are no failures. */
  get isClosing(): boolean {
    return this.pool.closed
  }

  /** Refuses new acquisitions, and cancels those that no caller holds yet. */
  withdraw(): Promise<void> {
    this.pool.close()
    return this.waiters.withdraw(this.ports.scheduler)
  }

  /** Stops all acquisitions and cancel retries. Remaining leases are left to expire. */
  close(): void {
    this.closed = true
    this.pool.close()
  }

  /** Waits as long as the options say. Resolves with undefined if `waitMs` is 0 and there is no grant at once. */
  acquire(wanted: AcquireRequest, options: AcquireOptions): Promise<Grant | undefined> {
    if (!isTracing()) return this.waitFor(wanted, options)
    return inChildSpan(`${kindOf(wanted.resource.kind)}.acquire`, () => this.waitFor(wanted, options))
  }

  private async waitFor(wanted: AcquireRequest, options: AcquireOptions): Promise<Grant | undefined> {
    checkAcquire(wanted, options)
    const stop = new AbortController()
    const detach = this.limit(stop, options)
    try {
      for (let tries = 1; ; tries++) {
        let shared: SharedSession | undefined
        const hasDefaultLabel = options.label === undefined && this.defaultLabel.length > 0
        try {
          shared = await this.session(options, stop.signal)
          this.pool.throwIfClosed()
          return await this.attempt(wanted, options, shared, stop)
        } catch (error) {
          if (hasDefaultLabel && this.dropsDefaultLabel(error)) continue
          // A lease that ended before the grant is replaced, unless it belongs to the caller's own session.
          const isLeaseOver = isNitroError(error, 'LeaseNotFound') || isNitroError(error, 'LeaseLost')
          if (!isLeaseOver || stop.signal.aborted || options.session !== undefined) throw error
          if (tries === sessionTries) throw noSession(error)
          if (shared !== undefined) await this.pool.drop(shared)
        }
      }
    } finally {
      detach()
    }
  }

  /** A cluster may have a `syncNameBytes` below the length of the default label, which must not make its locks fail. */
  private dropsDefaultLabel(error: unknown): boolean {
    if (!isNitroError(error, 'KeyTooLarge')) return false
    if (Number(error.details['limit']) < this.defaultLabel.length) this.defaultLabel = none
    return this.defaultLabel.length === 0
  }

  /** Gets the session for the grant. Several acquisitions may wait for one session to open, so each applies its own `timeoutMs` here. */
  private async session({ ttlMs, session, timeoutMs }: AcquireOptions, signal: AbortSignal): Promise<SharedSession> {
    const opening = this.pool.get(ttlMs, session)
    if (timeoutMs === undefined) return unlessAborted(opening, signal)
    const late = (): Error =>
      new NitroError('Timeout', `no session was opened within ${timeoutMs} ms`, { executed: 'no' })
    return inTime(this.ports.scheduler, timeoutMs, opening, signal, late)
  }

  /** Aborts `stop` when the caller's signal aborts or the wait limit is reached. */
  private limit(stop: AbortController, { signal, waitMs }: AcquireOptions): () => void {
    signal?.throwIfAborted()
    const detach = onAbort(signal, () => stop.abort(signal?.reason))
    const untilMs = waitMs === undefined || waitMs === 0 ? Infinity : this.ports.clock.monotonicMs() + waitMs
    let timer: Timer | undefined
    const plan = (): void => {
      if (untilMs === Infinity) return
      const leftMs = untilMs - this.ports.clock.monotonicMs()
      if (leftMs <= 0) stop.abort(waitTimeoutError(waitMs))
      else timer = this.ports.scheduler.after(Math.min(leftMs, timerMsMax), plan)
    }
    plan()
    return () => {
      detach()
      timer?.cancel()
    }
  }

  private async attempt(
    wanted: AcquireRequest,
    options: AcquireOptions,
    shared: SharedSession,
    stop: AbortController,
  ): Promise<Grant | undefined> {
    const acquireId = this.ports.random.bytes(acquireIdBytes)
    const attempt: Attempt = { wanted, options, shared, acquireId, stop, entered: false }
    const leave = shared.use((reason) => {
      stop.abort(new NitroError('LockLost', 'the session was lost before it was granted', { cause: reason }))
    })
    const done = this.waiters.add((reason) => stop.abort(reason))
    let grant: Grant | undefined
    try {
      grant = await this.request(attempt)
      stop.signal.throwIfAborted()
      grant?.throwIfLost()
      return grant
    } catch (error) {
      const isNothing = !attempt.entered && !stop.signal.aborted && isNitroError(error) && error.executed === 'no'
      if (!isNothing) this.abandon(attempt)
      grant?.end('lost', error)
      throw isNitroError(error, 'CapacityMismatch') ? otherPermits(wanted, error) : error
    } finally {
      leave()
      done()
    }
  }

  private async request(attempt: Attempt): Promise<Grant | undefined> {
    const { wanted, options, shared, acquireId, stop } = attempt
    const { resource } = wanted
    const maxHoldMs = options.maxHoldMs ?? 0
    const sentMs = this.time.nowMs()
    const args = encodeAcquireArgs({
      ...resource,
      mode: wanted.mode,
      capacity: wanted.capacity,
      lease: shared.session.lease,
      acquireId,
      wait: options.waitMs !== 0,
      maxHoldMs,
      label: options.label === undefined ? this.defaultLabel : utf8(options.label),
      value: wanted.value ?? none,
    })
    const { signal } = stop
    const payload = await this.ports.engine.command('sync', 'acquire', args, { signal, timeoutMs: options.timeoutMs })
    const answer = decodeAcquireResult(payload)
    if (answer.outcome === 'held') return undefined
    attempt.entered = true
    const { sequence } = answer
    if (answer.outcome === 'granted') {
      return this.grant(
        attempt,
        sequence,
        answer.token,
        maxHoldMs === 0 ? Infinity : sentMs + this.ports.holderMs(maxHoldMs),
      )
    }
    const isTrusted = this.ports.doubtWatches === undefined
    const token = await (isTrusted ? this.granted(attempt, sequence) : this.confirmedGrant(attempt, sequence))
    return this.grant(attempt, sequence, token, maxHoldMs === 0 ? Infinity : await this.holdUntil(attempt, token))
  }

  /** Waits for the grant of an entry in the queue. */
  private async granted(
    { wanted: { resource }, acquireId, stop: { signal } }: Attempt,
    sequence: number,
  ): Promise<number> {
    let token = 0
    for (let from = sequence + 1; ;) {
      try {
        await watchKeys(this.ports, { start: syncKey(resource, sequence) }, from, signal, ({ kind, entry }) => {
          if (kind === 'delete') throw outOfQueue()
          token = entry === undefined ? 0 : decodeSyncEntry(entry.value).token
          return token !== 0
        })
        return token
      } catch (error) {
        if (!isNitroError(error, 'Compacted')) throw error
      }
      // The events were compacted away, but the current entries can still be read.
      const { revision, holders, waiters } = await this.inspect(resource, { signal })
      const isMine = (one: SyncHolding): boolean => equalBytes(one.acquireId, acquireId)
      const held = holders.find(isMine)
      if (held !== undefined) return held.token
      if (!waiters.some(isMine)) throw outOfQueue()
      from = revision + 1
    }
  }

  /** As {@link granted}, but takes no member's word for the grant, or for the loss of the entry. */
  private async confirmedGrant({ wanted: { resource }, stop: { signal } }: Attempt, sequence: number): Promise<number> {
    const range = { start: syncKey(resource, sequence) }
    const tokenIn = (entries: KeyEntries): number => {
      const entry = entries.get(latin1(range.start))
      if (entry === undefined) throw outOfQueue()
      return decodeSyncEntry(entry.value).token
    }
    return tokenIn(await untilConfirmed(this.ports, { range, signal, isOver: (entries) => tokenIn(entries) !== 0 }))
  }

  /** Until when the grant of a former waiter is sure to last. The grant began some time ago, and only the cluster knows when. */
  private async holdUntil({ wanted: { resource }, stop: { signal } }: Attempt, token: number): Promise<number> {
    const sentMs = this.time.nowMs()
    const { holders } = await this.inspect(resource, { signal })
    const held = holders.find((one) => one.token === token)
    return held === undefined ? sentMs : sentMs + this.ports.holderMs(held.remainingMs)
  }

  async inspect(resource: SyncResource, options: RequestOptions): Promise<ReturnType<typeof decodeInspectResult>> {
    return decodeInspectResult(await this.ports.engine.query('sync', 'inspect', encodeInspectArgs(resource), options))
  }

  private grant(attempt: Attempt, sequence: number, token: number, holdUntilMs: number): Grant {
    const {
      wanted: { resource },
      shared,
    } = attempt
    return new Grant(this.time, {
      resource,
      token,
      sequence,
      shared,
      holdUntilMs,
      release: async (options) => {
        try {
          await this.ports.engine.command('sync', 'release', encodeReleaseArgs(resource, token), options)
        } catch (error) {
          if (!isNitroError(error, 'NotHeld')) this.abandon(attempt)
          throw error
        }
      },
      abandon: () => this.abandon(attempt),
    })
  }

  /** Removes the acquisition from the cluster, whatever state it is in. */
  private abandon({ wanted: { resource }, shared, acquireId }: Attempt): void {
    const args = encodeSyncCancelArgs(resource, shared.session.lease, acquireId)
    let isOver = false
    const leaveSession = shared.use(() => (isOver = true))
    const done = this.waiters.add()
    const leave = (): void => {
      leaveSession()
      done()
    }
    const cancel = async (): Promise<void> => {
      if (isOver || this.closed || !shared.isAlive) return leave()
      try {
        await this.ports.engine.command('sync', 'cancel', args)
        leave()
      } catch (error) {
        if (isNitroError(error, 'LeaseNotFound') || isNitroError(error, 'Closed')) leave()
        else this.ports.scheduler.after(retryMs, () => void cancel())
      }
    }
    void cancel()
  }
}

const none = new Uint8Array()

function outOfQueue(): NitroError {
  return new NitroError('LockLost', 'the place in the queue was lost: its session is over, or somebody took it out')
}

/** The advice is added here, because members of all releases must give the same answer. */
function otherPermits({ resource, capacity }: AcquireRequest, error: NitroError): NitroError {
  if (kindOf(resource.kind) !== 'semaphore') return error
  const problem = `${text(resource.name)} is asked for with permits: ${capacity}, but ${error.message}`
  const advice = 'to change permits, use a new name, or wait until nobody holds or waits for this one'
  return new NitroError('CapacityMismatch', `${problem}; ${advice}`, { details: error.details })
}

function noSession(cause: unknown): NitroError {
  return new NitroError('LockLost', `${sessionTries} sessions in a row were over before it was granted`, { cause })
}
