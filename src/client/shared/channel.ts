/**
 * Multiplexes the requests of many logins onto the gateway's one connection to a node. Requests of a login that is not
 * yet registered on the current connection are held back.
 */
import { ByteWriter, NitroError, isNitroError } from '../../../base/index.ts'
import { CommandHeader, callerOf, decodeCommandHeader } from '../../../execution/codec.ts'
import type { Principal } from '../../../execution/codec.ts'
import type { ReadOptions, RequestOptions } from '../../api/index.ts'
import { CommandSession, QueryRetrier, WatchSession, frameKinds } from '../../wire/index.ts'
import type { CallParams, CommandChannel, QueryChannel, RequestsOptions, WatchChannel } from '../../wire/index.ts'
import { Calls } from '../calls.ts'
import type { CallChannel } from '../calls.ts'
import { Connection } from '../connection.ts'
import type { Connector } from '../connector.ts'
import { FairQueue } from '../../waiting/index.ts'

/** A login, which is also the caller of its requests. */
export interface ChannelLogin extends Principal {
  readonly number: number
  readonly acceptedOn: Connection | undefined
  readonly endedWith: NitroError | undefined
}

type SharedPorts = RequestsOptions & { readonly defaultTimeoutMs: number; readonly loginsMax: number }

/**
 * A response may be 1 MiB. A node drops the connection's watch cursors at 4 MiB of unsent data, and stops reading from
 * it at 16 MiB.
 */
const readsAtOnce = { least: 2, most: 12 }
const largeBytes = 128 << 10
const newcomersAtOnce = 32
const waitingMax = 10_000

const ignoreAnswer = { completed: (): void => undefined, failed: (): void => undefined }

export class SharedChannel implements CommandChannel, QueryChannel, CallChannel, WatchChannel {
  readonly calls: Calls
  readonly queries: QueryRetrier
  readonly watches: WatchSession
  readonly connector: Connector
  readonly ports: SharedPorts
  /** Limits concurrent first logins, which any unauthenticated user can trigger. */
  readonly newcomers: FairQueue
  /** The logins that a node has accepted. */
  readonly accepted = new Set<ChannelLogin>()
  private readonly reads: FairQueue
  private readonly commands: CommandSession
  /** The logins that have sent a command, by user. One of them opens the session. */
  private readonly writers = new Map<string, ChannelLogin[]>()
  private lastWriter: ChannelLogin | undefined
  private readonly acting = new WeakMap<Connection, number>()
  private readonly header = new CommandHeader()
  private readonly notYet = new NitroError('Unavailable', 'the node has not accepted the login yet', { executed: 'no' })

  constructor(connector: Connector, ports: SharedPorts) {
    this.connector = connector
    this.ports = ports
    // After a timeout, the waiting requests would only find out one after the other that the cluster does not answer.
    const limits = {
      scheduler: ports.scheduler,
      waitingMax,
      failsAll: (error: unknown): boolean => isNitroError(error, 'Timeout'),
    }
    this.newcomers = new FairQueue({ ...limits, concurrency: newcomersAtOnce })
    this.reads = new FairQueue({ ...limits, concurrency: readsAtOnce.least })
    this.calls = new Calls(this, ports)
    const caller = (): ChannelLogin | undefined => this.lastWriter ?? this.writers.values().next().value?.[0]
    this.commands = new CommandSession({ ...ports, channel: this, caller })
    this.queries = new QueryRetrier({ ...ports, channel: this })
    this.watches = new WatchSession({ ...ports, channel: this })
  }

  command(by: ChannelLogin, ...request: [string, string, Uint8Array, RequestOptions | undefined]): Promise<Uint8Array> {
    const known = this.writers.get(by.user) ?? []
    if (!known.includes(by)) this.writers.set(by.user, known.concat(by))
    this.lastWriter = by
    return this.commands.command(...request, by)
  }

  /** An aborted query occupies its concurrency slot until its response has arrived. */
  read(
    by: ChannelLogin,
    program: string,
    method: string,
    args: Uint8Array,
    options: ReadOptions = {},
  ): Promise<Uint8Array> {
    const { reads } = this
    const { signal, ...others } = options
    return reads.run(by.user, async () => {
      signal?.throwIfAborted()
      const answer = await this.queries.query(program, method, args, others, by)
      reads.concurrency =
        answer.length > largeBytes ? readsAtOnce.least : Math.min(reads.concurrency + 1, readsAtOnce.most)
      signal?.throwIfAborted()
      return answer
    })
  }

  /** Unregisters a login that is about to end or to change its user. */
  forget(login: ChannelLogin): void {
    const others = this.writers.get(login.user)?.filter((one) => one !== login)
    if (others === undefined) return
    if (this.lastWriter === login) this.lastWriter = undefined
    if (others.length > 0) this.writers.set(login.user, others)
    else this.writers.delete(login.user)
  }

  readonly submit: CommandChannel['submit'] = (command, done, tag) => {
    const route = this.routeOfCommand(command)
    if (route instanceof Connection) route.submit(command, done, tag)
    else done.failed(tag, route)
  }

  readonly query: QueryChannel['query'] = (program, method, args, consistency, timeoutMs, done, tag, caller) => {
    const route = this.actFor(caller as ChannelLogin)
    if (route instanceof Connection) route.query(program, method, args, consistency, timeoutMs, done, tag)
    else done.failed(tag, route)
  }

  readonly watch: WatchChannel['watch'] = (request, sink) => {
    const route = this.actFor(request.caller as ChannelLogin)
    return route instanceof Connection ? route.watch(request, sink) : route
  }

  readonly call: CallChannel['call'] = (method, params, done, tag) => {
    const { current } = this.connector
    if (current === undefined) done.failed(tag, this.connector.unavailable())
    else current.call(method, params, done, tag)
  }

  /**
   * Sends a call on the current connection, after all earlier requests. It is not retried, and its reply is ignored.
   */
  notify(method: string, params: CallParams): void {
    this.connector.current?.flush()
    this.call(method, params, ignoreAnswer, 0)
  }

  private routeOfCommand(command: Uint8Array): Connection | NitroError {
    const { header, connector } = this
    decodeCommandHeader(command, 0, command.length, header)
    if (header.callerAt < 0) return connector.current ?? connector.unavailable()
    const logins = this.writers.get((callerOf(command, header) as Principal).user) ?? []
    return this.routeOf(logins.find(({ acceptedOn: shownOn }) => shownOn === connector.current) ?? logins[0])
  }

  private routeOf(login: ChannelLogin | undefined): Connection | NitroError {
    // The error must not be retryable, or the command would keep its sequence number open and block the session's other
    // commands.
    if (login === undefined || login.endedWith !== undefined)
      return new NitroError('InvalidAuthToken', 'the login has ended', { executed: 'no' })
    const { current } = this.connector
    if (current === undefined) return this.connector.unavailable()
    return login.acceptedOn === current ? current : this.notYet
  }

  private actFor(login: ChannelLogin): Connection | NitroError {
    const route = this.routeOf(login)
    if (!(route instanceof Connection) || this.acting.get(route) === login.number) return route
    // The requests batched so far belong to the previous login.
    route.flush()
    const writer = new ByteWriter(8)
    writer.uint(login.number)
    route.send({ kind: frameKinds.actFor, payload: writer.take() })
    this.acting.set(route, login.number)
    return route
  }

  retryNow(): void {
    for (const part of [this.commands, this.queries, this.watches]) part.retryNow()
  }

  close(): void {
    for (const part of [this.commands, this.queries, this.watches, this.calls]) part.close()
  }
}
