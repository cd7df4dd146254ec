/**
 * The list of the other live Socket.IO servers.
 *
 * A server says hello when it starts and after each gap, and all others answer. Each sends heartbeats, and says when it closes.
 * One that stays silent is given up, which is a gap, since its last messages may be lost. If it comes back, both sides have a gap,
 * since their calls have left each other out. Silence is counted in this server's own ticks, so that it gives nobody up for the
 * time in which it was frozen itself.
 */
import type { Timer } from '../../../base/index.ts'
import type { StoreTime } from '../../store/index.ts'
import { channelTo, messageTypes, serversChannel } from './messages.ts'
import type { Message } from './messages.ts'
import type { SocketIoTransport } from './transport.ts'
import { WorkerList } from './workers.ts'

export interface Heartbeats {
  readonly intervalMs: number
  /** A server is given up after more intervals of silence than these. */
  readonly silentTicksMax: number
  /** Older servers get a heartbeat in each of their namespaces after this many intervals. */
  readonly olderTicks: number
}

export interface ServerListParts {
  readonly transport: SocketIoTransport
  readonly time: StoreTime
  readonly heartbeats: Heartbeats
  /** Resolves when the node is linked to its cluster, or after that time. */
  readonly ready: (timeoutMs: number) => Promise<unknown>
  readonly hasPages: () => boolean
  readonly hasOlderServers: () => boolean
  readonly greeted: () => void
  readonly ticked: () => void
  readonly removed: (server: string) => void
  /** Messages to or from this server may have been lost just now. */
  readonly reconnected: (server: string) => void
  readonly gap: () => void
}

/** How long a start waits for answers, unless one of them has the whole list. */
const introductionMs = 500
/** A node without a majority is not ready, but its channels work. */
const readyMs = 2_000

export class ServerList {
  /** The ticks for which each server has been silent. */
  readonly silence = new Map<string, number>()
  /** Resolves when the list is known, and is undefined from then on. */
  starting: Promise<void> | undefined
  private readonly parts: ServerListParts
  private readonly workers: WorkerList
  private endStart = (): void => undefined
  private startTimer: Timer | undefined
  private isServing: boolean
  private isReady = false
  private hasGreeted = false
  /** A server that does not hear requests must not make the others wait for it. */
  private isListening = false
  private isStopped = false

  constructor(parts: ServerListParts, isServing: boolean) {
    this.parts = parts
    this.workers = new WorkerList(parts.heartbeats)
    this.isServing = isServing
    this.starting = new Promise((resolve) => (this.endStart = resolve))
    parts.time.afterWhileOpen(parts.heartbeats.intervalMs, this.tick)
  }

  async opened(): Promise<void> {
    this.isListening = true
    this.greet()
    if (this.isReady) return
    await this.parts.ready(readyMs)
    this.isReady = true
    if (this.starting !== undefined) this.greet()
  }

  /** Calls do not wait for a list that cannot come. Its return is a gap. */
  interrupted(): void {
    this.isListening = false
    this.started()
  }

  greet(): void {
    if (!this.isListening) return
    const { transport, time, hasPages, greeted } = this.parts
    const isNew = !this.hasGreeted && !hasPages()
    this.hasGreeted = true
    const role = this.isServing ? (isNew ? 'new' : undefined) : 'guest'
    transport.send(serversChannel, { type: messageTypes.hello, role })
    greeted()
    if (this.starting === undefined || !this.isReady) return
    this.startTimer?.cancel()
    this.startTimer = time.scheduler.after(introductionMs, () => this.started())
  }

  heard(server: string): void {
    if (this.silence.has(server)) this.silence.set(server, 0)
    else if (this.workers.silence.has(server)) this.workers.silence.set(server, 0)
  }

  /** Takes the messages that have no namespace. */
  receive({ type, role, servers, workers = [] }: Message, sender: string): void {
    if (type === messageTypes.close) return this.remove(sender)
    if (type === messageTypes.missed) return this.parts.gap()
    if (role !== 'guest') this.add(sender, role === 'new')
    else if (type === messageTypes.heartbeat) this.workers.silence.set(sender, 0)
    if (type === messageTypes.heartbeat) return
    this.parts.reconnected(sender)
    if (type === messageTypes.hello) this.welcome(sender)
    if (servers === undefined || this.starting === undefined) return
    for (const server of servers) if (server !== this.parts.transport.id) this.silence.set(server, 0)
    for (const worker of workers) this.workers.silence.set(worker, 0)
    this.started()
  }

  /** The others no longer wait for this server, whose own calls go on. */
  leave(): void {
    if (this.isServing && this.hasGreeted) this.parts.transport.send(serversChannel, { type: messageTypes.close })
    this.isServing = false
  }

  stop(): void {
    this.isStopped = true
    this.interrupted()
    for (const server of this.silence.keys()) this.remove(server)
  }

  private started(): void {
    this.startTimer?.cancel()
    this.starting = undefined
    this.endStart()
  }

  /** Older servers are in no list, so a starting server needs the time to find them itself. */
  private welcome(server: string): void {
    if (!this.isServing) return
    const isWhole = this.starting === undefined && !this.parts.hasOlderServers()
    const servers = isWhole ? [...this.silence.keys()] : undefined
    const workers = [...this.workers.silence.keys()]
    this.parts.transport.send(channelTo(server), { type: messageTypes.welcome, servers, workers })
  }

  private add(server: string, isNew: boolean): void {
    const wasMissed = !this.silence.has(server) && !isNew && this.starting === undefined
    this.silence.set(server, 0)
    if (!wasMissed || !this.isServing) return
    this.parts.transport.send(channelTo(server), { type: messageTypes.missed })
    this.parts.gap()
  }

  private remove(server: string): void {
    this.workers.silence.delete(server)
    if (this.silence.delete(server)) this.parts.removed(server)
  }

  private readonly tick = (): void => {
    if (this.isStopped) return
    const { transport, time, heartbeats, gap, ticked } = this.parts
    time.afterWhileOpen(heartbeats.intervalMs, this.tick)
    if (this.isServing && this.isListening) transport.send(serversChannel, { type: messageTypes.heartbeat })
    for (const [server, ticks] of this.silence) {
      this.silence.set(server, ticks + 1)
      if (ticks < heartbeats.silentTicksMax) continue
      gap()
      this.remove(server)
    }
    if (this.workers.tick()) gap()
    ticked()
  }
}
