/** etcd's Lease service. Times are in seconds in etcd and in milliseconds in the store. */
import { isNitroError } from '../../../../../base/index.ts'
import type { RpcError } from '../../../../../net/grpc/index.ts'
import type { Backend } from '../node/backend.ts'
import { StreamLogin } from '../node/stream-login.ts'
import type { CallContext, DuplexCall } from '../rpc/call.ts'
import { refuse, rpcErrorOf } from '../rpc/errors.ts'
import { leaseIdOf, newLeaseIdOf } from '../node/lease-id.ts'
import { duplex, service, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import { checkRoomForLease } from './alarms.ts'
import { Renewals, secondsOf, withReserve } from './renewals.ts'
import type { Decoded, Encodable } from '../schema/index.ts'

/** The longest time to live, in seconds. */
const ttlMax = 9_000_000_000
/** The most renewals that one stream may have in flight. Exceeding it ends the stream. */
const renewalsMax = 10_000

export function leaseService(backend: Backend): readonly Method[] {
  const leases = new LeaseService(backend)
  return service('etcdserverpb.Lease', [
    unary('LeaseGrant', ['LeaseGrantRequest', 'LeaseGrantResponse'], ['/v3/lease/grant'], (request, call) =>
      leases.grant(request, call),
    ),
    unary(
      'LeaseRevoke',
      ['LeaseRevokeRequest', 'LeaseRevokeResponse'],
      ['/v3/lease/revoke', '/v3/kv/lease/revoke'],
      (request, call) => leases.revoke(request, call),
    ),
    duplex('LeaseKeepAlive', ['LeaseKeepAliveRequest', 'LeaseKeepAliveResponse'], ['/v3/lease/keepalive'], (call) =>
      leases.keepAlive(call),
    ),
    unary(
      'LeaseTimeToLive',
      ['LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse'],
      ['/v3/lease/timetolive', '/v3/kv/lease/timetolive'],
      (request, call) => leases.timeToLive(request, call),
    ),
    unary(
      'LeaseLeases',
      ['LeaseLeasesRequest', 'LeaseLeasesResponse'],
      ['/v3/lease/leases', '/v3/kv/lease/leases'],
      (_request, call) => leases.list(call),
    ),
  ])
}

class LeaseService {
  private readonly backend: Backend
  private readonly renewals: Renewals

  constructor(backend: Backend) {
    this.backend = backend
    this.renewals = new Renewals(backend)
  }

  async grant(request: Decoded<'LeaseGrantRequest'>, call: CallContext): Promise<Encodable<'LeaseGrantResponse'>> {
    if (request.TTL > ttlMax) throw refuse('leaseTtlTooLarge')
    const id = newLeaseIdOf(request.ID)
    const ttl = withReserve(Math.max(1, request.TTL) * 1000)
    const { timeoutMs } = call
    const { leases } = await this.backend.nodeFor(call)
    await checkRoomForLease(this.backend, call)
    const granted = await (id === 0
      ? this.backend.newLeases.grant(leases, ttl, timeoutMs)
      : leases.grant({ id, ttlMs: ttl, timeoutMs }))
    return { header: this.backend.header(), ID: granted.id, TTL: secondsOf(granted.ttlMs) }
  }

  async revoke(request: Decoded<'LeaseRevokeRequest'>, call: CallContext): Promise<Encodable<'LeaseRevokeResponse'>> {
    const id = leaseIdOf(request.ID)
    const { timeoutMs } = call
    const { leases } = await this.backend.nodeFor(call)
    const { revision } = await leases.revoke(id, { timeoutMs })
    return { header: this.backend.writeHeader(revision) }
  }

  /** Answers every request, in order. Renewals of one turn are sent as one command, even if they come from several streams. */
  async keepAlive(
    call: DuplexCall<Decoded<'LeaseKeepAliveRequest'>, Encodable<'LeaseKeepAliveResponse'>>,
  ): Promise<void> {
    let login: StreamLogin | undefined
    try {
      login = new StreamLogin(this.backend, call, await this.backend.nodeForKeeper(call))
    } catch (error) {
      // A client that has outlived the move still has a token of etcd.
      const renewsImported = this.backend.etcdCompatible && call.leaseIds.hasImported
      if (!renewsImported || !isNitroError(error, 'InvalidAuthToken')) throw error
    }
    await new Promise<void>((resolve, reject) => {
      let last: Promise<void> = Promise.resolve()
      let open = 0
      const answer = async (id: number): Promise<void> => {
        const before = last
        // The header is made before the renewal, so that its revision is never one at which the lease is already revoked.
        const header = this.backend.header()
        const renewed = this.renew(id, login, call)
        // Prevents an unhandled rejection. The failure is reported after the earlier responses.
        renewed.catch(() => undefined)
        await before
        const ttl = await renewed
        call.send({ header, ID: id, TTL: ttl })
        open--
      }
      call.receive({
        message: ({ ID }) => {
          open++
          if (open > renewalsMax) reject(refuse('tooManyRequests'))
          last = answer(ID)
          last.catch((error: unknown) => reject(rpcErrorOf(error)))
        },
        end: () => void last.then(resolve, () => undefined),
      })
    })
  }

  /** Resolves with the seconds to live. `login` is undefined if the caller's token is invalid. */
  private async renew(id: number, login: StreamLogin | undefined, call: CallContext): Promise<number> {
    const { backend, renewals } = this
    if (login !== undefined) backend.prolongToken(call)
    if (backend.etcdCompatible && call.leaseIds.isImported(id)) {
      const seconds = await renewals.renewImported(id, call.timeoutMs)
      if (seconds !== undefined) return seconds
    }
    if (login === undefined) throw refuse('invalidAuthToken')
    return login.run(({ leases }) => renewals.renew(leases, id, call.timeoutMs))
  }

  async timeToLive(
    request: Decoded<'LeaseTimeToLiveRequest'>,
    call: CallContext,
  ): Promise<Encodable<'LeaseTimeToLiveResponse'>> {
    const { ID, keys } = request
    const { timeoutMs } = call
    const { leases } = await this.backend.nodeFor(call)
    try {
      const found = await leases.timeToLive(leaseIdOf(ID), { keys, timeoutMs })
      return {
        header: this.backend.header(),
        ID,
        TTL: Math.floor(found.remainingMs / 1000),
        grantedTTL: secondsOf(found.grantedMs),
        keys: found.keys,
      }
    } catch (error) {
      if (!isNoLease(rpcErrorOf(error))) throw error
      return { header: this.backend.header(), ID, TTL: -1 }
    }
  }

  async list(call: CallContext): Promise<Encodable<'LeaseLeasesResponse'>> {
    const { leases } = await this.backend.nodeFor(call)
    const ids = await leases.list({ timeoutMs: call.timeoutMs })
    return { header: this.backend.header(), leases: ids.map((ID) => ({ ID })) }
  }
}

function isNoLease(error: RpcError): boolean {
  return error.message === refuse('leaseNotFound').message
}
