/**
 * Lets the Socket.IO servers of 0.5.0 take part in a deploy or a rollback. They have an id and a list of servers for each namespace, and
 * use only its channel and their own. Each has the main namespace, so that one shows whether any is there. Only then do they get heartbeats.
 */
import type { StoreTime } from '../../store/index.ts'
import { pause } from '../../waiting/index.ts'
import { messageTypes, namespaceChannel } from './messages.ts'
import type { Message } from './messages.ts'
import type { Heartbeats } from './servers.ts'
import type { SocketIoTransport } from './transport.ts'

export interface OlderServersParts {
  readonly transport: SocketIoTransport
  readonly time: StoreTime
  readonly heartbeats: Heartbeats
  /** The namespaces to which this server listens. */
  readonly names: () => Iterable<string>
  readonly isStarting: () => boolean
  readonly removed: (server: string) => void
  /** Without a name, it is a gap in all namespaces. */
  readonly gap: (name?: string) => void
}

/** A namespace in which older servers may count this one. */
interface Shared {
  /** How often each server has been asked for a heartbeat since it was last heard. */
  readonly silence: Map<string, number>
  introduction: Promise<void> | undefined
  hasGivenUp: boolean
  /** A server that is not in the list has been heard. It may have closed, so it is asked first. */
  hasStranger: boolean
}

/** How long older servers have to answer the first heartbeat of a namespace. */
const introductionMs = 250

export class OlderServers {
  private readonly parts: OlderServersParts
  private readonly shared = new Map<string, Shared>()
  private ticks = 0

  constructor(parts: OlderServersParts) {
    this.parts = parts
  }

  get arePresent(): boolean {
    return (this.shared.get('/')?.silence.size ?? 0) > 0
  }

  silenceIn(name: string): ReadonlyMap<string, number> | undefined {
    return this.shared.get(name)?.silence
  }

  /** Resolves when the servers of the namespace have had time to answer. */
  introductionOf(name: string): Promise<void> | undefined {
    return this.shared.get(name)?.introduction
  }

  /** Asks whether a server of 0.5.0 is running. The message has no `uid`, so no receiver adds the sender to its list of servers. */
  search(): void {
    this.parts.transport.send(namespaceChannel('/'), { type: messageTypes.initialHeartbeat, nsp: '/' })
  }

  introduce(name: string): void {
    if (!this.arePresent) return
    const shared = this.share(name)
    this.send({ type: messageTypes.initialHeartbeat, nsp: name })
    const introduction = pause(this.parts.time.scheduler, introductionMs).then(() => {
      if (shared.introduction === introduction) shared.introduction = undefined
    })
    shared.introduction = introduction
  }

  /** From now on, the receivers count this server in the namespace. */
  send(message: Message): void {
    const { transport } = this.parts
    this.share(message.nsp as string)
    transport.send(namespaceChannel(message.nsp as string), { ...message, uid: transport.id, isForOlder: true })
  }

  /** Their calls fail without the answer to a request that this server may have missed in a gap. They stop waiting for a server that closes. */
  rejoin(): void {
    for (const [nsp, { silence }] of this.shared) {
      if (silence.size > 0) for (const type of [messageTypes.close, messageTypes.heartbeat]) this.send({ type, nsp })
    }
  }

  leave(name: string): void {
    if (!this.shared.has(name)) return
    this.send({ type: messageTypes.close, nsp: name })
    this.shared.delete(name)
  }

  receive(type: number, name: string, server: string): void {
    const shared = this.share(name)
    if (type === messageTypes.close) return this.remove(shared, server)
    if (type === messageTypes.initialHeartbeat) this.send({ type: messageTypes.heartbeat, nsp: name })
    if (shared.silence.has(server)) shared.silence.set(server, 0)
    else if (type <= messageTypes.heartbeat) this.add(name, server, type === messageTypes.initialHeartbeat)
    else shared.hasStranger = true
  }

  /** Their own heartbeats are too rare, so they are asked for one in the main namespace, and wherever a call waits. */
  tick(awaited: ReadonlySet<string>): void {
    const isDue = ++this.ticks % this.parts.heartbeats.olderTicks === 0
    for (const [name, shared] of this.shared) {
      const isWatched = name === '/' || awaited.has(name)
      if (isWatched || !this.arePresent) this.countSilence(name, shared)
      const { silence, hasStranger } = shared
      shared.hasStranger = false
      if (hasStranger || (isWatched && silence.size > 0)) this.send({ type: messageTypes.initialHeartbeat, nsp: name })
      else if (isDue && silence.size > 0 && this.arePresent) this.send({ type: messageTypes.heartbeat, nsp: name })
    }
  }

  private countSilence(name: string, shared: Shared): void {
    for (const [server, ticks] of shared.silence) {
      shared.silence.set(server, ticks + 1)
      if (ticks < this.parts.heartbeats.silentTicksMax) continue
      shared.hasGivenUp = true
      this.parts.gap(name === '/' ? undefined : name)
      this.remove(shared, server)
    }
  }

  private add(name: string, server: string, mayBeNew: boolean): void {
    const { names, isStarting, gap } = this.parts
    const shared = this.share(name)
    const wasAny = this.arePresent
    shared.silence.set(server, 0)
    const isExpected = shared.introduction !== undefined || isStarting()
    if (shared.hasGivenUp || !(mayBeNew || isExpected)) gap(name === '/' ? undefined : name)
    if (!wasAny) for (const one of name === '/' ? names() : []) this.introduce(one)
  }

  private remove({ silence }: Shared, server: string): void {
    if (silence.delete(server)) this.parts.removed(server)
  }

  private share(name: string): Shared {
    let shared = this.shared.get(name)
    shared ??= { silence: new Map(), introduction: undefined, hasGivenUp: false, hasStranger: false }
    this.shared.set(name, shared)
    return shared
  }
}
