/**
 * Links one Socket.IO server to the others, for all its namespaces. It routes their messages, and reports gaps.
 *
 * It listens to a namespace while that is open or has a call under way, and keeps the list of servers while it listens to any. So a
 * worker, and a `disconnect` handler that outlives its namespace or its server, can make calls without anybody waiting for them.
 */
import { atMost } from '../../waiting/index.ts'
import { Calls } from './calls.ts'
import type { Call } from './calls.ts'
import { channelTo, messageTypes, namespaceChannel, serversChannel } from './messages.ts'
import type { Message, MessageData } from './messages.ts'
import { OlderServers } from './older.ts'
import { ServerList } from './servers.ts'
import type { Heartbeats } from './servers.ts'
import { SocketIoTransport } from './transport.ts'
import type { TransportParts } from './transport.ts'
import { WorkerHeartbeats } from './workers.ts'

export interface LinkParts extends TransportParts {
  readonly heartbeats: Heartbeats
  readonly ready: (timeoutMs: number) => Promise<unknown>
  readonly onGap: (namespace: string) => unknown
}

export type Respond = (type: number, data: MessageData) => void

/** An open namespace of this server. */
export interface LocalNamespace {
  readonly hasPages: () => boolean
  readonly execute: (type: number, data: MessageData, respond: Respond) => void
}

interface Listening {
  readonly ending: AbortController
  holders: number
  /** Resolves when the subscription is open, or is late. Undefined from then on. */
  opening: Promise<unknown> | undefined
}

/** How long a page waits for the subscription of its namespace. One that opens later is a gap. */
const openingMs = 1_000
/** How long a call waits for the list of servers. */
const listMs = 3_000
const responseTypes = new Set<number>([
  messageTypes.fetched,
  messageTypes.serverSideAnswer,
  messageTypes.clientCount,
  messageTypes.clientAck,
])

export class SocketIoLink {
  private readonly parts: LinkParts
  private readonly transport: SocketIoTransport
  private readonly older: OlderServers
  private readonly calls: Calls
  private readonly worker: WorkerHeartbeats | undefined
  private readonly locals = new Map<string, LocalNamespace>()
  private readonly listening = new Map<string, Listening>()
  /** The namespaces in which others could not encode a message. The gap waits for the next tick, since a page can repeat bad data. */
  private readonly lost = new Set<string>()
  private list: ServerList | undefined
  private isServing: boolean
  /** The gaps and the greeting to handle at the end of this turn. They are collected because one failure hits many subscriptions. */
  private due: { readonly gaps: Set<string>; isForAll: boolean; isHello: boolean } | undefined

  constructor(parts: LinkParts, id: string) {
    const { time, reporter, heartbeats } = parts
    const transport = new SocketIoTransport(parts, id)
    const gap = (name?: string): void => this.gap(name)
    this.parts = parts
    this.transport = transport
    this.isServing = !parts.emitOnly
    this.worker = parts.emitOnly ? new WorkerHeartbeats(transport, time, heartbeats) : undefined
    this.older = new OlderServers({
      transport,
      time,
      heartbeats,
      gap,
      names: () => this.listening.keys(),
      isStarting: () => this.list?.starting !== undefined,
      removed: (server) => this.calls.removed(server),
    })
    this.calls = new Calls({
      scheduler: time.scheduler,
      reporter,
      gap,
      isAlive: (server, name) => (this.list?.silence.get(server) ?? this.older.silenceIn(name)?.get(server) ?? 2) < 2,
      repeat: (server, request) => transport.send(channelTo(server), request),
      ended: (name) => this.release(name),
    })
  }

  open(name: string, local: LocalNamespace): void {
    this.worker?.open(local)
    if (!this.isServing) return
    if (!this.locals.has(name)) this.hold(name)
    this.locals.set(name, local)
  }

  /** The server has closed when its last namespace has. Resolves when its messages have left. */
  close(name: string, local: LocalNamespace): Promise<void> {
    this.worker?.close(local)
    if (this.locals.get(name) === local) {
      this.locals.delete(name)
      this.isServing = this.locals.size > 0
      if (!this.isServing) this.list?.leave()
      this.release(name)
    }
    // `io.close()` closes all namespaces in one go, and the last one says that the server has closed.
    return Promise.resolve().then(() => this.transport.flush())
  }

  /** Resolves when a page that is let into the namespace misses nothing, or will hear of a gap. */
  opening(name: string): Promise<unknown> | undefined {
    return this.listening.get(name)?.opening
  }

  tell(type: number, nsp: string, data: MessageData): void {
    this.transport.send(namespaceChannel(nsp), { type, nsp, data })
  }

  /** The request leaves at once, so that it keeps its place among this server's messages. */
  ask(call: Call): void {
    const name = call.request.nsp
    this.hold(name)
    const request = this.calls.add(call)
    this.transport.send(serversChannel, request)
    if (this.older.arePresent || this.list?.starting !== undefined) this.older.send(request)
    this.withServers(name, (servers) => this.calls.waitFor(request.data.requestId, servers))
  }

  /** Calls `use` with the other servers, once they are known. Two calls in a row get the same ones. */
  withServers(name: string, use: (servers: readonly string[]) => void): void {
    this.hold(name)
    const finish = (isKnown: boolean): void => {
      if (!isKnown) this.calls.leftOut(name)
      use([...(this.list?.silence.keys() ?? []), ...(this.older.silenceIn(name)?.keys() ?? [])])
      this.release(name)
    }
    const { starting } = this.list ?? {}
    if (starting === undefined && this.older.introductionOf(name) === undefined) return finish(true)
    const known = Promise.resolve(starting).then(() => this.older.introductionOf(name))
    void atMost(this.parts.time.scheduler, listMs, known).then(finish)
  }

  /** Every namespace also holds the main one, with which the list of servers begins and ends. */
  private hold(name: string): void {
    if (name !== '/') this.hold('/')
    const listening = this.listening.get(name) ?? this.parts.inContext(() => this.listen(name))
    listening.holders++
  }

  private release(name: string): void {
    const listening = this.listening.get(name) as Listening
    if (--listening.holders === 0) {
      this.listening.delete(name)
      listening.ending.abort()
      this.older.leave(name)
      if (name === '/') this.list?.stop()
    }
    if (name !== '/') this.release('/')
  }

  private listen(name: string): Listening {
    const listening: Listening = { ending: new AbortController(), holders: 0, opening: undefined }
    const { signal } = listening.ending
    if (name === '/') this.startList(signal)
    const first = new Promise<void>((resolve) => {
      const gap = (): void => this.gap(name)
      const opened = (): void => (listening.opening === undefined ? gap() : resolve())
      void this.transport.listen(namespaceChannel(name), { receive: this.receive, gap, opened }, signal)
    })
    listening.opening = atMost(this.parts.time.scheduler, openingMs, first, signal).then(
      () => (listening.opening = undefined),
    )
    this.listening.set(name, listening)
    this.older.introduce(name)
    return listening
  }

  private startList(signal: AbortSignal): void {
    const { transport, older, calls, receive } = this
    const { time, heartbeats, ready } = this.parts
    const list = new ServerList(
      {
        transport,
        time,
        heartbeats,
        ready,
        hasPages: () => [...this.locals.values()].some(({ hasPages }) => hasPages()),
        hasOlderServers: () => older.arePresent,
        greeted: () => older.search(),
        ticked: () => {
          for (const name of this.lost) this.gap(name)
          this.lost.clear()
          older.tick(calls.namespaces)
        },
        removed: (server) => calls.removed(server),
        reconnected: (server) => calls.reconnected(server),
        gap: () => this.gap(),
      },
      this.isServing,
    )
    this.list = list
    const gap = (): void => {
      this.gap()
      this.plan().isHello = true
    }
    const ended = (isFinal: boolean): void => (isFinal ? list.stop() : list.interrupted())
    const greet = (): void => void (list.starting === undefined && gap())
    void transport.listen(channelTo(transport.id), { receive, gap, opened: greet }, signal)
    void transport.listen(serversChannel, { receive, gap, opened: () => void list.opened(), ended }, signal)
  }

  private readonly receive = (message: Message, sender: string): void => {
    const { type, nsp, data, uid } = message
    this.list?.heard(sender)
    if (message.isForOlder === true) return
    if (nsp === undefined) return this.list?.receive(message, sender)
    if (type === messageTypes.lost) {
      this.lost.add(nsp)
      return this.calls.doubt(sender)
    }
    if (uid !== undefined && this.listening.has(nsp)) this.older.receive(type, nsp, uid)
    if (data === undefined) return
    if (responseTypes.has(type)) return this.calls.receive(type, data, sender)
    const respond: Respond = (type, answer) => this.respond(message, sender, type, answer)
    const local = this.locals.get(nsp)
    if (local !== undefined) local.execute(type, data, respond)
    else if (data.requestId !== undefined && (this.isServing || uid !== undefined)) respondWithNothing(type, respond)
  }

  /** An older server would wait again for a namespace that has closed, if it saw its `uid`. */
  private respond({ nsp = '', data, uid }: Message, requester: string, type: number, answer: MessageData): void {
    const response = { type, nsp, data: { ...answer, requestId: data?.requestId as string } }
    const isCounted = uid !== undefined && this.listening.has(nsp)
    this.transport.send(channelTo(requester), isCounted ? { ...response, uid: this.transport.id } : response)
  }

  /** Without a name, it is a gap in all namespaces. */
  private gap(name?: string): void {
    if (name === undefined) this.plan().isForAll = true
    else this.plan().gaps.add(name)
  }

  private plan(): NonNullable<SocketIoLink['due']> {
    if (this.due !== undefined) return this.due
    const { time, inContext, reporter, onGap } = this.parts
    const due = (this.due = { gaps: new Set<string>(), isForAll: false, isHello: false })
    const run = (): void => {
      this.due = undefined
      if (due.isHello) {
        this.transport.frames.gap()
        this.list?.greet()
        this.older.rejoin()
      }
      for (const name of due.isForAll ? [...this.locals.keys()] : due.gaps) {
        if (this.locals.has(name)) reporter.call(() => onGap(name), 'onGap has failed')
      }
    }
    time.scheduler.endOfTurn(() => inContext(run))
    return due
  }
}

function respondWithNothing(type: number, respond: Respond): void {
  if (type === messageTypes.fetch) respond(messageTypes.fetched, { sockets: [] })
  else if (type === messageTypes.broadcast) respond(messageTypes.clientCount, { clientCount: 0 })
  else respond(messageTypes.serverSideAnswer, { isAbsent: true })
}
