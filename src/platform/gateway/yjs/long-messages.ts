/**
 * Sends the long messages of one connection, and notices one that takes longer than a provider waits. The provider then
 * reconnects, so the cause can be reported only on the caller's next connection.
 */
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import { NitroError, checksum32, utf8 } from '../../../../base/index.ts'
import type { GatewayContext } from './context.ts'

/** A ping follows each fragment. Those of the ticks wait behind all messages, which can take minutes. */
const fragmentBytes = 256 << 10
/** Between 25 and 30 s, which is just before a provider gives up. */
const overdueTicks = 6
const rememberedMs = 600_000

export class LongMessages {
  private readonly context: GatewayContext
  private readonly socket: WebSocket
  /** Editors have no identity across connections. Callers that look alike only share a warning. */
  private readonly caller: number
  /** The messages that have not arrived yet, oldest first. */
  private underWay: { readonly number: number; readonly bytes: number }[] = []
  private lastNumber = 0
  /** How long the oldest has been arriving. */
  private ticks = 0

  constructor(
    context: GatewayContext,
    socket: WebSocket,
    { headers, socket: { remoteAddress }, url }: IncomingMessage,
  ) {
    this.context = context
    this.socket = socket
    this.caller = checksum32(utf8([remoteAddress, headers['x-forwarded-for'], headers['user-agent'], url].join()))
    socket.on('pong', (payload) => this.arrived(Number(payload.toString())))
  }

  /** Each ping names the last whole message before it. */
  send(message: Uint8Array): void {
    for (let at = 0; at < message.length; at += fragmentBytes) {
      const fin = at + fragmentBytes >= message.length
      this.socket.send(message.subarray(at, at + fragmentBytes), { fin })
      if (fin) this.underWay.push({ number: ++this.lastNumber, bytes: message.length })
      this.ping()
    }
  }

  ping(): void {
    this.socket.ping(String(this.lastNumber))
  }

  private arrived(upTo: number): void {
    if (!this.underWay.some(({ number }) => number <= upTo)) return
    // A provider that has given up answers no more pings.
    if (this.ticks >= overdueTicks) this.context.overdue.delete(this.caller)
    this.underWay = this.underWay.filter(({ number }) => number > upTo)
    this.ticks = 0
  }

  tick(): void {
    const { overdue, clock, limits } = this.context
    const [oldest] = this.underWay
    if (oldest === undefined || ++this.ticks !== overdueTicks) return
    overdue.delete(this.caller)
    overdue.set(this.caller, { bytes: oldest.bytes, untilMs: clock.monotonicMs() + rememberedMs })
    if (overdue.size > limits.connectionsMax) overdue.delete(overdue.keys().next().value as number)
  }

  /** The length of a message that has lately failed to reach this caller in time. */
  get overdueBytes(): number | undefined {
    const found = this.context.overdue.get(this.caller)
    return found !== undefined && found.untilMs > this.context.clock.monotonicMs() ? found.bytes : undefined
  }

  /** Returns a warning if one of these messages is about as long as that one. */
  warningFor(messages: readonly Uint8Array[]): NitroError | undefined {
    const bytes = Math.max(...messages.map(({ length }) => length))
    if (bytes < 0.9 * (this.overdueBytes ?? Infinity)) return undefined
    const message =
      `the document needs a message of ${Math.ceil(bytes / 1024)} KiB, which has not arrived in the 30 s that a provider waits. ` +
      'With Hocuspocus, raise messageReconnectTimeout; with y-websocket, keep setting provider.wsLastMessageReceived = Date.now() until it is synced'
    return new NitroError('Timeout', message)
  }
}
