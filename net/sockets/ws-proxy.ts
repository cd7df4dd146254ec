/**
 * Proxies a web page's WebSocket to a node, for the gateway. It copies bytes without parsing frames, so a link costs
 * only the buffers of its two sockets, and a slow reader applies backpressure to the other end.
 */
import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { NitroError, messageOf } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import type { Encryption } from '../link/encryption.ts'
import { ownCloseCode, reasonOf } from '../link/close-reasons.ts'
import { proxiedPath } from '../link/proxied-link.ts'
import type { Passed } from '../link/proxied-link.ts'
import type { DialOptions } from '../link/transport.ts'
import { socketAddressOf } from './bind.ts'
import { lookup } from './system-names.ts'
import { loadTls } from './ws.ts'
import { closeTimeoutMs, plainRefused } from './wslink-options.ts'

export interface ProxyLinkOptions extends DialOptions {
  readonly scheduler: Scheduler
  /** Default: plain text. */
  readonly encryption: Encryption | undefined
  /** See {@link webSocketKey}. */
  readonly key: string
  readonly passed: Passed
}

const headBytesMax = 4_096
/** The GUID from RFC 6455, section 1.3. */
const acceptSalt = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'

/** Returns the `Sec-WebSocket-Key` of an upgrade request, or undefined if the request violates RFC 6455. */
export function webSocketKey({ method, headers }: IncomingMessage): string | undefined {
  const { 'sec-websocket-key': key = '', 'sec-websocket-version': version } = headers
  return method === 'GET' && version === '13' && /^[A-Za-z0-9+/]{22}==$/.test(key) ? key : undefined
}

/**
 * Resolves with a socket on which the node has accepted the WebSocket upgrade. Throws `Unavailable`, `Cancelled`, or
 * the error from `Encryption.judge`.
 */
export async function dialUpstream(address: string, options: ProxyLinkOptions): Promise<Socket> {
  const { encryption, scheduler } = options
  const target = socketAddressOf(address)
  if ('path' in target) return requestUpgrade(connect(target), 'localhost', options)
  const plain = encryption?.dials(address) ?? 'only'
  if (encryption !== undefined && plain !== 'only') {
    const secured = await (await loadTls(encryption)).TlsDialer.of(encryption).dial(address, options, scheduler)
    if (secured !== undefined) return requestUpgrade(secured.socket, address, options)
    if (plain === 'never') throw unreachable(address, 'it does not speak TLS')
  }
  return requestUpgrade(connect({ ...target, lookup, noDelay: true }), address, options)
}

function requestUpgrade(socket: Socket, address: string, options: ProxyLinkOptions): Promise<Socket> {
  const { scheduler, timeoutMs, signal, key, passed } = options
  return new Promise((resolve, reject) => {
    let head: Buffer = Buffer.alloc(0)
    const settle = (): void => {
      timer.cancel()
      signal?.removeEventListener('abort', abort)
      socket.off('data', read).off('close', closed)
    }
    const giveUp = (error: NitroError): void => {
      settle()
      socket.destroy()
      reject(error)
    }
    const read = (chunk: Buffer): void => {
      head = Buffer.concat([head, chunk])
      const end = head.indexOf('\r\n\r\n')
      if (end < 0) return head.length > headBytesMax ? giveUp(unreachable(address, 'it is no node')) : undefined
      const status = Number(/^HTTP\/1\.1 (\d{3}) /.exec(head.toString('latin1', 0, end))?.[1])
      if (status !== 101) return giveUp(unreachable(address, whyRefused(status)))
      settle()
      socket.pause()
      if (head.length > end + 4) socket.unshift(head.subarray(end + 4))
      resolve(socket)
    }
    const timer = scheduler.after(timeoutMs, () => giveUp(unreachable(address, `no answer within ${timeoutMs} ms`)))
    const abort = (): void => giveUp(new NitroError('Cancelled', `dialing ${address} was cancelled`))
    const closed = (): void => giveUp(unreachable(address, socket.errored ? messageOf(socket.errored) : 'it hangs up'))
    socket.on('error', ignore).on('data', read).on('close', closed)
    if (signal?.aborted === true) return abort()
    signal?.addEventListener('abort', abort, { once: true })
    socket.write(
      `GET ${proxiedPath(passed)} HTTP/1.1\r\nHost: ${address}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n` +
        `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${key}\r\n\r\n`,
    )
  })
}

function whyRefused(status: number): string {
  if (status === 404) return 'its release is too old for the dashboard'
  if (status === plainRefused) return 'it takes no plain text'
  return Number.isNaN(status) ? 'it is no node' : `it answers with status ${status}`
}

/**
 * Accepts the page's upgrade with an {@link upgradeResponse}, and pipes bytes both ways. `head` holds the bytes that followed its request. When one
 * socket closes, so does the other.
 */
export function pipeLink(page: Socket, node: Socket, response: string, head: Buffer): void {
  page.write(response)
  if (head.length > 0) node.write(head)
  for (const [from, to] of [
    [page, node],
    [node, page],
  ] as const) {
    const end = (): void => (to.destroyed ? undefined : to.destroySoon())
    from.on('end', end).on('close', end).pipe(to, { end: false })
  }
}

/**
 * Accepts the page's upgrade only to close it with a reason, because browsers do not let pages see why an upgrade
 * failed.
 */
export function refuseLink(page: Socket, response: string, error: NitroError, scheduler: Scheduler): void {
  const reason = Buffer.from(reasonOf(error))
  const close = Buffer.of(0x88, 2 + reason.length, ownCloseCode >> 8, ownCloseCode & 0xff)
  page.write(Buffer.concat([Buffer.from(response), close, reason]))
  // Closing a socket with unread bytes resets it, which could discard the reason.
  const timer = scheduler.after(closeTimeoutMs, () => page.destroy())
  page.once('close', () => timer.cancel())
  page.once('data', () => page.end()).on('end', () => page.end())
  page.resume()
}

/** It selects the first subprotocol that is offered, because browsers drop a WebSocket whose offer is ignored. */
export function upgradeResponse({ headers }: IncomingMessage, key: string): string {
  const [offered] = /^[\w.-]+/.exec(headers['sec-websocket-protocol'] ?? '') ?? []
  const protocol = offered === undefined ? '' : `Sec-WebSocket-Protocol: ${offered}\r\n`
  const accept = createHash('sha1').update(`${key}${acceptSalt}`).digest('base64')
  return `HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n${protocol}\r\n`
}

function unreachable(address: string, why: string): NitroError {
  return new NitroError('Unavailable', `cannot reach ${address}: ${why}`, { details: { address } })
}

function ignore(): void {}
