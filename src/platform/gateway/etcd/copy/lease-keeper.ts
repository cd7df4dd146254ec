/** Grants leases in etcd and renews them while a copy lasts, since their clients have not moved yet. */
import { isNitroError } from '../../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../../base/index.ts'
import { rpcCodes } from '../../../../../net/grpc/index.ts'
import { pause } from '../../../../waiting/index.ts'
import type { EtcdClient } from './etcd-client.ts'

const checkIntervalMs = 200
const renewalsAtOnce = 1_000

type Ports = { readonly clock: Clock; readonly scheduler: Scheduler }

export class LeaseKeeper {
  readonly granted: Map<number, { readonly seconds: number; renewedMs: number }> = new Map()
  private readonly etcd: EtcdClient
  private readonly ports: Ports

  constructor(etcd: EtcdClient, ports: Ports) {
    this.etcd = etcd
    this.ports = ports
  }

  async grant(ID: number, seconds: number): Promise<void> {
    const renewedMs = this.ports.clock.monotonicMs()
    const grant = (): Promise<unknown> => this.etcd.call('LeaseGrant', { ID, TTL: seconds })
    await grant().catch(async (error: unknown) => {
      if (!isNitroError(error) || error.details['status'] !== rpcCodes.failedPrecondition) throw error
      // An earlier attempt has left the lease, which may end at any moment.
      await this.etcd.call('LeaseRevoke', { ID }).catch(() => undefined)
      await grant()
    })
    this.granted.set(ID, { seconds, renewedMs })
  }

  /** Renews the leases while `work` runs, and all of them after it. Rejects as soon as either fails. */
  async during<T>(work: Promise<T>): Promise<T> {
    const end = new AbortController()
    const [result] = await Promise.all([work.finally(() => end.abort()), this.renewUntil(end.signal)])
    await this.renew(0)
    return result
  }

  private async renewUntil(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.renew(1 / 4)
      await pause(this.ports.scheduler, checkIntervalMs, signal)
    }
  }

  /** Renews the leases that have used up this share of their time. */
  private async renew(share: number): Promise<void> {
    const nowMs = this.ports.clock.monotonicMs()
    const due = [...this.granted].filter(([, { seconds, renewedMs }]) => nowMs - renewedMs >= share * seconds * 1000)
    for (const [, lease] of due) lease.renewedMs = nowMs
    while (due.length > 0)
      await this.etcd.call('LeaseKeepAlive', ...due.splice(0, renewalsAtOnce).map(([ID]) => ({ ID })))
  }
}
