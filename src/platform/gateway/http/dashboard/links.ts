/**
 * Proxies the dashboard's links (client connections over WebSocket) to members. The gateway does not inspect the
 * traffic: the node authenticates and authorizes the user.
 */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { NitroError, asNitroError } from '../../../../../base/index.ts'
import type { Timer } from '../../../../../base/index.ts'
import type { Encryption, Route } from '../../../../../net/index.ts'
import {
  dialUpstream,
  pipeLink,
  refuseLink,
  upgradeResponse,
  webSocketKey,
} from '../../../../../net/sockets/ws-proxy.ts'
import type { ProxyLinkOptions } from '../../../../../net/sockets/ws-proxy.ts'
import { HttpError, pathAndQuery } from '../../../service/gateway.ts'
import type { GatewayPorts } from '../catalog/ports.ts'
import { MemberCache } from './members.ts'
import { remoteAddressOf } from './remote-address.ts'

export interface LinkProxyOptions extends GatewayPorts {
  /** The TLS settings of the gateway's identity. */
  readonly encryption: Encryption | undefined
  readonly route?: Route | undefined
  readonly linksMax: number
  readonly isReadOnly: boolean
  readonly isBehindProxy: boolean
  /** Registers a socket, so that it is closed if it stalls and when the gateway shuts down. */
  readonly watch: (socket: Socket) => void
  /** Records the outcome in the metrics: `ok` or an error code. */
  readonly counted: (outcome: string) => void
}

/** Shorter than the browser client's timeout of two seconds, so that it receives the reason. */
const dialMs = 1_500
/** How long to wait for a member before dialing the next one in parallel. */
const staggerMs = 250
const keepAliveMs = 30_000
/** At the limit, an address is still entitled to `linksMax / shares` links. */
const shares = 10

export class LinkProxy {
  private readonly options: LinkProxyOptions
  private readonly members: MemberCache
  /** The sockets to members, each with its browser's address, oldest first. `opening` counts the pending dials. */
  private readonly open = new Map<Socket, string>()
  private opening = 0

  constructor(options: LinkProxyOptions) {
    this.options = options
    this.members = new MemberCache(options)
  }

  get count(): number {
    return this.open.size + this.opening
  }

  /** A member that hangs would keep its sockets open. */
  close(): void {
    for (const socket of this.open.keys()) socket.destroy()
  }

  /**
   * Rejects with errors that belong in an HTTP response. Other errors are sent over the WebSocket, where the browser
   * can read them.
   */
  async take(request: IncomingMessage, page: Socket, head: Buffer): Promise<void> {
    const { scheduler, counted } = this.options
    try {
      const key = webSocketKey(request)
      if (key === undefined) throw new NitroError('InvalidArgument', 'a link is a WebSocket of version 13, by GET')
      const name = new URLSearchParams(pathAndQuery(request.url ?? '').query).get('member') ?? undefined
      const addresses = await this.members.addressesOf(name)
      if (addresses?.length === 0) throw noMember(name ?? '')
      const refusal = await this.join({ request, page, head, key }, addresses).catch(asNitroError)
      counted(refusal?.code ?? 'ok')
      if (refusal !== undefined && !page.destroyed) refuseLink(page, upgradeResponse(request, key), refusal, scheduler)
    } catch (error) {
      counted(asNitroError(error).code)
      throw error
    }
  }

  private async join(
    { request, page, head, key }: LinkRequest,
    addresses: readonly string[] | undefined,
  ): Promise<undefined> {
    const { scheduler, encryption, route, linksMax, isReadOnly, isBehindProxy, watch } = this.options
    if (page.destroyed) throw gone()
    if (addresses === undefined) throw new NitroError('Unavailable', 'the gateway does not know the members')
    const passed = { ...remoteAddressOf(request, isBehindProxy), isReadOnly }
    if (this.count >= linksMax && !this.makeRoomFor(passed.from))
      throw new NitroError('Overloaded', `the gateway already proxies ${linksMax} links`)
    this.opening++
    let node: Socket
    try {
      const routed = route === undefined ? addresses : await Promise.all(addresses.map(route))
      node = await firstOf(routed, { scheduler, encryption, key, passed, timeoutMs: dialMs })
    } finally {
      this.opening--
    }
    this.open.set(node, passed.from)
    node.once('close', () => this.open.delete(node))
    if (page.destroyed) {
      node.destroy()
      throw gone()
    }
    // The two ends monitor each other. TCP keep-alive covers the case that both disappear.
    for (const socket of [page, node]) watch(socket.setKeepAlive(true, keepAliveMs))
    pipeLink(page, node, upgradeResponse(request, key), head)
    return undefined
  }

  /**
   * A link needs no login, so one machine could take them all. If `from` has less than its share, this closes the
   * newest link of the address that most exceeds its share. Returns whether it closed one.
   */
  private makeRoomFor(from: string): boolean {
    const share = Math.ceil(this.options.linksMax / shares)
    const held = new Map<string, Socket[]>()
    for (const [socket, address] of this.open)
      if (held.get(address)?.push(socket) === undefined) held.set(address, [socket])
    const most = [...held.values()].reduce((one, other) => (other.length > one.length ? other : one), [])
    const newest = most.at(-1)
    if (newest === undefined || most.length <= share || (held.get(from)?.length ?? 0) >= share) return false
    return this.open.delete(newest.destroy())
  }
}

interface LinkRequest {
  readonly request: IncomingMessage
  readonly page: Socket
  readonly head: Buffer
  readonly key: string
}

/** Returns the socket of the first member that accepts. If all fail, rejects with the error of the first address. */
function firstOf(addresses: readonly string[], options: ProxyLinkOptions): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const race = new AbortController()
    const errors: unknown[] = []
    let started = 0
    let failed = 0
    let stagger: Timer | undefined
    const won = (socket: Socket): void => {
      if (race.signal.aborted) {
        socket.destroy()
        return
      }
      stagger?.cancel()
      race.abort()
      resolve(socket)
    }
    const next = (): void => {
      stagger?.cancel()
      const address = addresses[started]
      if (address === undefined || race.signal.aborted) return
      const at = started++
      if (started < addresses.length) stagger = options.scheduler.after(staggerMs, next)
      dialUpstream(address, { ...options, signal: race.signal }).then(won, (error: unknown) => {
        errors[at] = error
        if (++failed === addresses.length) reject(errors[0])
        else next()
      })
    }
    next()
  })
}

function noMember(name: string): NitroError {
  const message = `there is no member ${JSON.stringify(name.slice(0, 100))}`
  return new HttpError('MemberUnknown', { code: 'notFound', status: 404 }, message)
}

function gone(): NitroError {
  return new NitroError('Cancelled', 'the page has left')
}
