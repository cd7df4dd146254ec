/** The class that Socket.IO gets for each namespace. It serves the own pages as the adapter in memory does, and passes each call to the link. */
import type { Reporter } from '../../waiting/index.ts'
import type { LocalNamespace, Respond, SocketIoLink } from './link.ts'
import { messageTypes } from './messages.ts'
import type { Audience, MessageData } from './messages.ts'

interface Socket {
  readonly id: string
  readonly handshake: object
  readonly rooms: Iterable<unknown>
  readonly data: unknown
}

interface Namespace {
  readonly name: string
  readonly server: object
  readonly sockets: ReadonlyMap<string, Socket>
  use(middleware: (socket: unknown, next: () => void) => void): unknown
  _onServerSideEmit(args: readonly unknown[]): void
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

/** `linkOf` gets a Socket.IO server, and an id that it may use. */
export function namespaceAdapter(
  base: { readonly prototype: unknown },
  linkOf: (server: object, id: string) => SocketIoLink,
  reporter: Reporter,
): AdapterClass {
  let prototype = base.prototype as MemoryAdapter
  while (!Object.hasOwn(prototype, 'addAll')) prototype = Object.getPrototypeOf(prototype) as MemoryAdapter
  const memory = prototype

  return class ChannelAdapter extends (base as AdapterClass) {
    readonly #link = linkOf(this.nsp.server, this.uid)
    readonly #local: LocalNamespace = {
      hasPages: () => this.nsp.sockets.size > 0,
      execute: (type, data, respond) => execute(this, memory, type, data, respond),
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
      return this.#link.close(this.nsp.name, this.#local)
    }

    /** An event handler that emits a value which cannot be encoded, such as a BigInt, must not end the process. */
    override broadcast(packet: unknown, audience: Audience): void {
      this.#tell(messageTypes.broadcast, audience, { packet })
      try {
        memory.broadcast.call(this, packet, audience)
      } catch (error) {
        reporter.error(error, 'a broadcast of Socket.IO has failed')
      }
    }

    override async addSockets(audience: Audience, rooms: unknown): Promise<void> {
      this.#tell(messageTypes.join, audience, { rooms })
      memory.addSockets.call(this, audience, rooms)
    }

    override async delSockets(audience: Audience, rooms: unknown): Promise<void> {
      this.#tell(messageTypes.leave, audience, { rooms })
      memory.delSockets.call(this, audience, rooms)
    }

    override async disconnectSockets(audience: Audience, close: boolean): Promise<void> {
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
      memory.broadcastWithAck.call(this, packet, audience, counted, ack)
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
  }
}

function encode({ rooms, except, flags = {} }: Audience): Audience<readonly unknown[]> {
  return { rooms: [...rooms], except: [...(except ?? [])], flags }
}

/** Carries out the call of another server. */
function execute(own: ClusterAdapter, memory: MemoryAdapter, type: number, data: MessageData, respond: Respond): void {
  const { opts, packet, requestId } = data
  if (opts === undefined) return emitOnServer(own.nsp, data, respond)
  const audience = { rooms: new Set(opts.rooms), except: new Set(opts.except), flags: opts.flags }
  switch (type) {
    case messageTypes.broadcast: {
      if (requestId === undefined) return memory.broadcast.call(own, packet, audience)
      const counted = (clientCount: number): void => respond(messageTypes.clientCount, { clientCount })
      const ack = (value: unknown): void => respond(messageTypes.clientAck, { packet: value })
      return memory.broadcastWithAck.call(own, packet, audience, counted, ack)
    }
    case messageTypes.join:
      return void memory.addSockets.call(own, audience, data.rooms)
    case messageTypes.leave:
      return void memory.delSockets.call(own, audience, data.rooms)
    case messageTypes.disconnect:
      return void memory.disconnectSockets.call(own, audience, data.close === true)
    case messageTypes.fetch:
      return void memory.fetchSockets
        .call(own, audience)
        .then((sockets) => respond(messageTypes.fetched, { sockets: (sockets as Socket[]).map(detailsOf) }))
  }
}

function emitOnServer(namespace: Namespace, { packet, requestId }: MessageData, respond: Respond): void {
  const args = packet as readonly unknown[]
  const ack = (value: unknown): void => respond(messageTypes.serverSideAnswer, { packet: value })
  namespace._onServerSideEmit(requestId === undefined ? args : [...args, ack])
}

/** The store of express-session refers to itself. */
function detailsOf({ id, handshake, rooms, data }: Socket): object {
  return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data }
}
