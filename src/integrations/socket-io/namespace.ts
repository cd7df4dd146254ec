/** The class that Socket.IO gets for each namespace. It serves the own pages as the adapter in memory does, and passes each call to the link. */
import { timerMsMax } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { LinkParts, LocalNamespace, Respond, SocketIoLink } from './link.ts'
import { messageTypes } from './messages.ts'
import type { Audience, MessageData, SocketDetails } from './messages.ts'

interface Socket {
  readonly id: string
  readonly handshake: object
  readonly rooms: Iterable<unknown>
  readonly data: unknown
  readonly acks: Map<unknown, unknown>
}

interface Namespace {
  readonly name: string
  readonly server: object
  readonly sockets: ReadonlyMap<string, Socket>
  use(middleware: (socket: unknown, next: () => void) => void): unknown
  _onServerSideEmit(args: readonly unknown[]): void
}

interface Packet {
  /** The adapter sets it if the packet is to be acknowledged. */
  readonly id?: number
}

type Callback<Value> = (value: Value) => void

/** The class `Adapter` of `socket.io-adapter`. */
interface MemoryAdapter {
  broadcast(packet: unknown, audience: Audience): void
  broadcastWithAck(packet: unknown, audience: Audience, counted: Callback<number>, ack: Callback<unknown>): void
  addSockets(audience: Audience, rooms: unknown): unknown
  delSockets(audience: Audience, rooms: unknown): unknown
  disconnectSockets(audience: Audience, close: boolean): unknown
  fetchSockets(audience: Audience): Promise<readonly unknown[]>
}

interface ClusterAdapter extends MemoryAdapter {
  readonly uid: string
  readonly nsp: Namespace
  init(): void
  close(): unknown
  publish(): void
  serverCount(): Promise<number>
  serverSideEmit(packet: unknown[]): unknown
}

type AdapterClass = new (namespace: unknown, options: object) => ClusterAdapter

/** The time after which Socket.IO's own adapters give a call up. */
const defaultTimeoutMs = 5_000
const broadcastFailed = 'a broadcast of Socket.IO has failed'

/** `linkOf` gets a Socket.IO server, and an id that it may use. */
export function namespaceAdapter(
  base: { readonly prototype: unknown },
  linkOf: (server: object, id: string) => SocketIoLink,
  { reporter, time }: LinkParts,
): AdapterClass {
  let prototype = base.prototype as MemoryAdapter
  while (!Object.hasOwn(prototype, 'addAll')) prototype = Object.getPrototypeOf(prototype) as MemoryAdapter
  const memory = prototype

  return class ChannelAdapter extends (base as AdapterClass) {
    readonly #link = linkOf(this.nsp.server, this.uid)
    readonly #timers = new Set<Timer>()
    readonly #local: LocalNamespace = {
      hasPages: () => this.nsp.sockets.size > 0,
      execute: (type, data, respond) => this.#execute(type, data, respond),
    }

    constructor(namespace: unknown, options: object) {
      super(namespace, options)
      // This ends the timer with which the base class would watch the servers of this namespace.
      super.close()
      this.#link.open(this.nsp.name, this.#local)
      this.nsp.use((_, next) => {
        const opening = this.#link.opening(this.nsp.name)
        if (opening === undefined) next()
        else void opening.then(() => next())
      })
    }

    /** The base class sends its heartbeats with these two. */
    override init(): void {}
    override publish(): void {}

    override close(): Promise<void> {
      for (const timer of this.#timers) timer.cancel()
      return this.#link.close(this.nsp.name, this.#local)
    }

    /** An event handler that emits a value which cannot be encoded, such as a BigInt, must not end the process. */
    override broadcast(packet: unknown, audience: Audience): void {
      this.#tell(messageTypes.broadcast, audience, { packet })
      reporter.call(() => memory.broadcast.call(this, packet, audience), broadcastFailed)
    }

    override addSockets(audience: Audience, rooms: unknown): void {
      this.#tell(messageTypes.join, audience, { rooms })
      memory.addSockets.call(this, audience, rooms)
    }

    override delSockets(audience: Audience, rooms: unknown): void {
      this.#tell(messageTypes.leave, audience, { rooms })
      memory.delSockets.call(this, audience, rooms)
    }

    override disconnectSockets(audience: Audience, close: boolean): void {
      this.#tell(messageTypes.disconnect, audience, { close })
      memory.disconnectSockets.call(this, audience, close)
    }

    override serverCount(): Promise<number> {
      return new Promise((resolve) => this.#link.withServers(this.nsp.name, ({ length }) => resolve(1 + length)))
    }

    /** Socket.IO asks `serverCount` next, and waits until `counted` has been called that often, even for a local broadcast. */
    override broadcastWithAck(
      packet: unknown,
      audience: Audience,
      counted: Callback<number>,
      ack: Callback<unknown>,
    ): void {
      const nsp = this.nsp.name
      let servers = 0
      const answered = (answers: readonly MessageData[]): void => {
        for (let at = 0; at < servers; at++) counted(answers[at]?.clientCount ?? 0)
      }
      const listed = (count: number): void => void (servers = count)
      if (audience.flags?.local) {
        this.#link.withServers(nsp, (others) => {
          listed(others.length)
          answered([])
        })
      } else {
        const request = { type: messageTypes.broadcast, nsp, data: { packet, opts: encode(audience) } }
        this.#link.ask({ request, timeoutMs: audience.flags?.timeout ?? 0, listed, answered, acknowledged: ack })
      }
      reporter.call(() => memory.broadcastWithAck.call(this, packet, audience, counted, ack), broadcastFailed)
    }

    override async fetchSockets(audience: Audience): Promise<readonly unknown[]> {
      const own = memory.fetchSockets.call(this, audience)
      if (audience.flags?.local) return own
      const request = { type: messageTypes.fetch, nsp: this.nsp.name, data: { opts: encode(audience) } }
      const timeoutMs = audience.flags?.timeout || defaultTimeoutMs
      const answers = await new Promise<readonly MessageData[]>((answered) =>
        this.#link.ask({ request, timeoutMs, answered }),
      )
      return [...(await own), ...answers.flatMap(({ sockets = [] }) => sockets)]
    }

    override serverSideEmit(packet: unknown[]): void {
      const [type, nsp, ack] = [messageTypes.serverSideEmit, this.nsp.name, packet.at(-1)]
      if (typeof ack !== 'function') return this.#link.tell(type, nsp, { packet })
      const answered = (answers: readonly MessageData[], error?: Error): void => {
        const values = answers.filter(({ isAbsent }) => isAbsent !== true).map((answer) => answer.packet)
        Reflect.apply(ack, undefined, [error ?? null, values])
      }
      const request = { type, nsp, data: { packet: packet.slice(0, -1) } }
      this.#link.ask({ request, timeoutMs: defaultTimeoutMs, answered })
    }

    #tell(type: number, audience: Audience, data: MessageData): void {
      if (!audience.flags?.local) this.#link.tell(type, this.nsp.name, { ...data, opts: encode(audience) })
    }

    /** Carries out the call of another server. */
    #execute(type: number, { opts, packet, requestId, rooms, close }: MessageData, respond: Respond): void {
      const audience = { rooms: new Set(opts?.rooms), except: new Set(opts?.except), flags: opts?.flags }
      if (type === messageTypes.serverSideEmit) {
        const ack = (value: unknown): void => respond(messageTypes.serverSideAnswer, { packet: value })
        const args = [...(packet as readonly unknown[]), ...(requestId === undefined ? [] : [ack])]
        return reporter.call(() => this.nsp._onServerSideEmit(args), 'a handler of serverSideEmit has failed')
      }
      if (opts === undefined) return
      switch (type) {
        case messageTypes.broadcast:
          if (requestId === undefined) return memory.broadcast.call(this, packet, audience)
          return this.#askPages(packet as Packet, audience, respond)
        case messageTypes.join:
          return void memory.addSockets.call(this, audience, rooms)
        case messageTypes.leave:
          return void memory.delSockets.call(this, audience, rooms)
        case messageTypes.disconnect:
          return void memory.disconnectSockets.call(this, audience, close === true)
        case messageTypes.fetch: {
          const found = memory.fetchSockets.call(this, audience) as Promise<readonly Socket[]>
          const answered = found.then((sockets) => respond(messageTypes.fetched, { sockets: sockets.map(detailsOf) }))
          return reporter.ifRejected(answered, 'fetchSockets of another server has failed')
        }
      }
    }

    /** Socket.IO would keep the callback for a page that does not answer, and with it the packet, until the page leaves. */
    #askPages(packet: Packet, audience: Audience, respond: Respond): void {
      const timer = time.scheduler.after(Math.min(audience.flags?.timeout ?? 0, timerMsMax), () => {
        for (const { acks } of this.nsp.sockets.values()) acks.delete(packet.id)
        this.#timers.delete(timer)
      })
      this.#timers.add(timer)
      let pagesLeft = 0
      const count = (change: number): void => {
        pagesLeft += change
        if (pagesLeft === 0 && this.#timers.delete(timer)) timer.cancel()
      }
      const counted = (clientCount: number): void => {
        count(clientCount)
        respond(messageTypes.clientCount, { clientCount })
      }
      memory.broadcastWithAck.call(this, packet, audience, counted, (value) => {
        count(-1)
        respond(messageTypes.clientAck, { packet: value })
      })
    }
  }
}

function encode({ rooms, except, flags = {} }: Audience): Audience<readonly unknown[]> {
  return { rooms: [...rooms], except: [...(except ?? [])], flags }
}

/** The store of express-session refers to itself. */
function detailsOf({ id, handshake, rooms, data }: Socket): SocketDetails {
  return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data }
}
