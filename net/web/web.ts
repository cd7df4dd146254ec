/** The transport for web pages: links over the browser's WebSocket API. It can dial but cannot listen. */
import { NitroError, OptionRules, messageOf, systemScheduler } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { formatAddress, isLoopback } from '../link/address.ts'
import { readEndpoint } from '../link/endpoint.ts'
import { defaultLinkLimits, dialRules } from '../link/transport.ts'
import type { DialOptions, Link, LinkLimits, Transport } from '../link/transport.ts'
import { WebLink } from './web-link.ts'
import type { WebSocketPort } from './web-link.ts'

const transportRules = new OptionRules<WebTransportOptions>({
  scheduler: 'any',
  WebSocket: 'any',
  isSecurePage: 'truthy',
  maxFrameBytes: 'numeric',
  maxBufferedBytes: 'numeric',
})

/** Options of {@link webTransport}. */
export interface WebTransportOptions extends Partial<LinkLimits> {
  /** Default: the system's timers. */
  readonly scheduler?: Scheduler | undefined
  /** Default: that of the platform. */
  readonly WebSocket?: (new (url: string) => WebSocketPort) | undefined
  /** Whether the page itself came over TLS. Browsers let such a page reach others only over TLS. Default: what the page's address says. */
  readonly isSecurePage?: boolean | undefined
}

interface WebPage {
  readonly WebSocket?: new (url: string) => WebSocketPort
  readonly location?: { readonly protocol?: string }
}

/** Browsers hide from pages why a WebSocket did not open. */
const hints =
  'browsers do not say why. Is a node there, does it list this page (--allow-origin), and does the browser know its certificate?'

/** Makes the transport. It holds no resources until it dials. */
export function webTransport(options: WebTransportOptions = {}): Transport {
  transportRules.check(options, 'webTransport')
  const { maxFrameBytes, maxBufferedBytes } = { ...defaultLinkLimits, ...options }
  const page = globalThis as WebPage
  const isSecurePage = options.isSecurePage ?? page.location?.protocol === 'https:'
  const Socket = options.WebSocket ?? page.WebSocket
  return {
    listen: async (address) => {
      throw new NitroError('Unavailable', `cannot listen on ${address}: web pages can only connect to others`)
    },
    dial: async (address, dialOptions) => {
      dialRules.check(dialOptions, 'dial')
      const url = urlOf(address, isSecurePage)
      if (Socket === undefined) throw new NitroError('Unavailable', 'this platform has no WebSocket')
      const { scheduler = systemScheduler } = options
      const limits = { maxFrameBytes, maxBufferedBytes }
      // The link must have the socket before its first frame comes, which may be at once.
      const link = (socket: WebSocketPort): Link => new WebLink(socket, { limits, scheduler, remote: address })
      return openLink(address, () => new Socket(url), link, scheduler, dialOptions)
    },
  }
}

function urlOf(address: string, isSecurePage: boolean): string {
  const { host, port, path, isSecure } = readEndpoint(address)
  // Browsers treat loopback as secure, so an HTTPS page may reach it in plaintext.
  const scheme = (isSecure ?? (isSecurePage && !isLoopback(host))) ? 'wss' : 'ws'
  return `${scheme}://${formatAddress(host, port)}${path}`
}

function openLink(
  address: string,
  open: () => WebSocketPort,
  link: (socket: WebSocketPort) => Link,
  scheduler: Scheduler,
  options: DialOptions,
): Promise<Link> {
  const { acceptedTimeoutMs: timeoutMs = options.timeoutMs, signal } = options
  return new Promise((resolve, reject) => {
    const cancelled = (): NitroError => new NitroError('Cancelled', `dialing ${address} was cancelled`)
    const unavailable = (why: string, cause?: unknown): NitroError =>
      new NitroError('Unavailable', `cannot reach ${address}: ${why}`, { details: { address }, cause })
    if (signal?.aborted === true) return reject(cancelled())
    let socket: WebSocketPort
    try {
      socket = open()
    } catch (error) {
      // The constructor throws for mixed content, and for servers that the page's Content Security Policy does not
      // allow.
      return reject(unavailable(messageOf(error), error))
    }
    socket.binaryType = 'arraybuffer'
    let isSettled = false
    const settle = (): void => {
      isSettled = true
      timer.cancel()
      signal?.removeEventListener('abort', abort)
    }
    const giveUp = (error: NitroError): void => {
      if (isSettled) return
      settle()
      socket.close()
      reject(error)
    }
    const abort = (): void => giveUp(cancelled())
    const timer = scheduler.after(timeoutMs, () => giveUp(unavailable(`no answer within ${timeoutMs} ms`)))
    signal?.addEventListener('abort', abort, { once: true })
    // An `error` event carries no details and is always followed by `close`.
    socket.addEventListener('error', () => undefined)
    socket.addEventListener('close', () => giveUp(unavailable(hints)))
    socket.addEventListener('open', () => {
      // The event may arrive after a timeout or cancellation.
      if (isSettled) return
      settle()
      resolve(link(socket))
    })
  })
}
