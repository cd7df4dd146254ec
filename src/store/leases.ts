/**
 * Implements the lease API on top of an `Engine`. Keep-alives from one turn of the event loop are sent as one command.
 */
import { NitroError, checkObject, isNitroError } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import {
  decodeKeepAliveResult,
  decodeLeaseGrantResult,
  decodeLeaseListResult,
  decodeLeaseRevokeResult,
  decodeTimeToLiveResult,
  defaultLimits,
  encodeKeepAliveArgs,
  encodeLeaseGrantArgs,
  encodeLeasePageArgs,
  encodeLeaseRevokeArgs,
  encodeTimeToLiveArgs,
} from '../../execution/codec.ts'
import { requestRules } from '../api/codec.ts'
import type {
  Engine,
  GrantedLease,
  LeaseOptions,
  Leases,
  ReadOptions,
  RequestOptions,
  RevokeResult,
  TimeToLive,
  TimeToLiveOptions,
} from '../api/index.ts'
import { unlessAborted } from '../waiting/index.ts'
import { checkNumber, checkTtl } from './input.ts'
import { leaseRules, timeToLiveRules } from './options.ts'

/** By default a page of the list has room for all ordinary leases, so that those are read at one moment. */
export function createLeases(engine: Engine, scheduler: Scheduler, pageIds = 120_000): Leases {
  return new EngineLeases(engine, scheduler, pageIds)
}

/** A keep-alive that waits for the end of the turn, or for its answer. */
interface Renewal {
  readonly id: number
  readonly resolve: (ttlMs: number) => void
  readonly reject: (reason: unknown) => void
}

class EngineLeases implements Leases {
  private readonly engine: Engine
  private readonly scheduler: Scheduler
  private readonly pageIds: number
  /** The renewals of this turn, grouped by deadline, because a command has only one deadline. */
  private batches = new Map<number | undefined, Renewal[]>()

  constructor(engine: Engine, scheduler: Scheduler, pageIds: number) {
    this.pageIds = pageIds
    this.engine = engine
    this.scheduler = scheduler
  }

  async grant(options: LeaseOptions): Promise<GrantedLease> {
    checkObject(options, 'what grant is given', '{ ttlMs: 30_000 }')
    leaseRules.check(options, 'grant')
    const ttlMs = checkTtl(options.ttlMs)
    const id = checkNumber(options.id, 'id')
    return decodeLeaseGrantResult(await this.engine.command('lease', 'grant', encodeLeaseGrantArgs(id, ttlMs), options))
  }

  async keepAlive(id: number, options: RequestOptions = {}): Promise<number> {
    requestRules.check(options, 'keepAlive')
    const { signal, timeoutMs } = options
    checkId(id)
    signal?.throwIfAborted()
    const renewed = new Promise<number>((resolve, reject) => this.renew(timeoutMs, { id, resolve, reject }))
    return unlessAborted(renewed, signal)
  }

  private renew(timeoutMs: number | undefined, renewal: Renewal): void {
    if (this.batches.size === 0) this.scheduler.endOfTurn(this.sendBatches)
    const batch = this.batches.get(timeoutMs)
    if (batch === undefined) this.batches.set(timeoutMs, [renewal])
    else batch.push(renewal)
  }

  private readonly sendBatches = (): void => {
    const { batches } = this
    this.batches = new Map()
    for (const [timeoutMs, batch] of batches) {
      for (let at = 0; at < batch.length; at += defaultLimits.leaseBatch) {
        void this.send(batch.slice(at, at + defaultLimits.leaseBatch), timeoutMs)
      }
    }
  }

  private async send(batch: readonly Renewal[], timeoutMs: number | undefined): Promise<void> {
    try {
      const args = encodeKeepAliveArgs(batch.map(({ id }) => id))
      const ttls = decodeKeepAliveResult(await this.engine.command('lease', 'keepAlive', args, { timeoutMs }))
      for (const [at, { id, resolve, reject }] of batch.entries()) {
        const ttlMs = ttls[at] ?? 0
        if (ttlMs > 0) resolve(ttlMs)
        else reject(new NitroError('LeaseNotFound', `there is no lease ${id}`, { details: { lease: id } }))
      }
    } catch (error) {
      // A lease whose keys the caller may not write, or which must give up its locks, must not make the renewal of the others fail.
      const isShared = batch.length > 1 && (isNitroError(error, 'PermissionDenied') || isNitroError(error, 'LeaseLost'))
      for (const one of batch) {
        if (isShared) void this.send([one], timeoutMs)
        else one.reject(error)
      }
    }
  }

  async revoke(id: number, options?: RequestOptions): Promise<RevokeResult> {
    const args = encodeLeaseRevokeArgs(checkId(id))
    // Renewals that still wait for the end of the turn were requested before the revoke. Later they would find the lease gone.
    this.sendBatches()
    return decodeLeaseRevokeResult(await this.engine.command('lease', 'revoke', args, options))
  }

  async timeToLive(id: number, options: TimeToLiveOptions = {}): Promise<TimeToLive> {
    timeToLiveRules.check(options, 'timeToLive')
    const args = encodeTimeToLiveArgs(checkId(id), options.keys === true)
    return decodeTimeToLiveResult(await this.engine.query('lease', 'timeToLive', args, options))
  }

  async list(options?: ReadOptions): Promise<readonly number[]> {
    let ids: readonly number[] = []
    for (;;) {
      const args = encodeLeasePageArgs(ids.at(-1) ?? 0, this.pageIds)
      const page = decodeLeaseListResult(await this.engine.query('lease', 'list', args, options))
      ids = ids.concat(page)
      if (page.length < this.pageIds) return ids
    }
  }
}

function checkId(id: number): number {
  if (Number.isSafeInteger(id) && id >= 1) return id
  throw new NitroError('InvalidArgument', `${id} is no id of a lease; it must be a whole number from 1 on`)
}
