/** Finds the caller of a connection or a request, and decides whether that caller is within its limits. */
import type { Socket } from 'node:net'
import type { GatewayPorts } from '../catalog/ports.ts'
import { addressBehind, callerName, isInRanges, readAddress } from './addresses.ts'
import { CallerConnections } from './connections.ts'
import type { CallerLimits } from './options.ts'
import { TokenBuckets } from './token-buckets.ts'

export type LimitName = 'rate' | 'connections' | 'requests'

export interface Refusal {
  readonly limit: LimitName
  readonly retryAfterMs: number
}

/** The verdict on a request. If there is a `release`, it must be called once, when the request has ended. */
export interface Verdict {
  readonly refusal?: Refusal
  readonly release?: () => void
}

export interface LimiterOptions extends Pick<GatewayPorts, 'clock' | 'scheduler' | 'logger'> {
  /** Whether every peer is a proxy. A list of proxies takes precedence. */
  readonly isBehindProxy: boolean
  readonly refused: (limit: LimitName) => void
}

const warnEveryMs = 60_000

export class CallerLimiter {
  private readonly limits: CallerLimits
  private readonly options: LimiterOptions
  private readonly buckets: TokenBuckets | undefined
  private readonly connections: CallerConnections | undefined
  /** Has only callers with an open request. */
  private readonly openRequests = new Map<string, number>()
  private warnedMs = -Infinity

  constructor(limits: CallerLimits, options: LimiterOptions) {
    const { rate, connectionsMax } = limits
    this.limits = limits
    this.options = options
    this.buckets = rate && new TokenBuckets(rate)
    this.connections =
      connectionsMax === undefined ? undefined : new CallerConnections(options.scheduler, connectionsMax)
  }

  /** Whether a new connection may stay open. Those of a proxy belong to no single caller. */
  admitConnection(socket: Socket): boolean {
    const peer = peerOf(socket)
    const caller = this.isProxy(peer) ? undefined : this.callerAt(peer)
    if (caller === undefined || this.connections?.add(caller, socket) !== false) return true
    this.refuse(caller, 'connections')
    return false
  }

  admitRequest(connection: object, forwardedFor = ''): Verdict {
    const { proxies, connectionsMax = Infinity } = this.limits
    const peer = peerOf(connection)
    const caller = this.callerAt(this.isProxy(peer) ? addressBehind(peer, forwardedFor, proxies) : peer)
    if (caller === undefined) return {}
    if (this.connections?.admit(caller, connection) === false) return this.refuse(caller, 'connections')
    if ((this.openRequests.get(caller) ?? 0) >= connectionsMax) return this.refuse(caller, 'requests')
    const waitMs = this.buckets?.take(caller, this.options.clock.monotonicMs()) ?? 0
    if (waitMs > 0) return this.refuse(caller, 'rate', waitMs)
    if (connectionsMax === Infinity) return {}
    this.countRequests(caller, 1)
    return { release: () => this.countRequests(caller, -1) }
  }

  private isProxy(peer: bigint): boolean {
    const { proxies } = this.limits
    return proxies.length > 0 ? isInRanges(peer, proxies) : this.options.isBehindProxy
  }

  /** Undefined if the address is exempt. */
  private callerAt(address: bigint): string | undefined {
    const { exempt, ipv6Prefix } = this.limits
    return isInRanges(address, exempt) ? undefined : callerName(address, ipv6Prefix)
  }

  private countRequests(caller: string, change: number): void {
    const count = (this.openRequests.get(caller) ?? 0) + change
    if (count === 0) this.openRequests.delete(caller)
    else this.openRequests.set(caller, count)
  }

  private refuse(caller: string, limit: LimitName, retryAfterMs = 1_000): Verdict {
    const { clock, logger, refused } = this.options
    refused(limit)
    const nowMs = clock.monotonicMs()
    if (nowMs - this.warnedMs >= warnEveryMs) {
      this.warnedMs = nowMs
      logger.warn({ caller, limit }, 'a caller is over its limit; this is logged at most once a minute')
    }
    return { refusal: { limit, retryAfterMs } }
  }
}

/** A connection that was reset has no address any more. All of those count as one caller. */
function peerOf(connection: object): bigint {
  return readAddress((connection as Partial<Socket>).remoteAddress ?? '') ?? 0n
}
