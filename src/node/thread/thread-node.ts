/**
 * The `Node` that an application gets with `thread: true`. Store, sessions, locks and the like are built on this thread,
 * as a client builds them, so an application that hangs loses its locks.
 */
import {
  NitroError,
  copyData,
  isNitroError,
  standardErrorLogger,
  systemClock,
  systemRandom,
  systemScheduler,
} from '../../../base/index.ts'
import type { Logger, Metrics } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'
import type { Actor, Admin, Deed, Engine, Principal, Store, Trust } from '../../api/index.ts'
import { ChannelClients } from '../../channels/index.ts'
import { HostedQueues } from '../../queues/index.ts'
import { setStoppedGauges } from '../../replica/index.ts'
import { Sessions, createLeases, hostOf, holderMs, tracedEngine } from '../../store/index.ts'
import type { EngineSync } from '../../sync/index.ts'
import { guardedLogger } from '../../waiting/index.ts'
import { CommandSession, QueryRetrier, WatchSession } from '../../wire/index.ts'
import type { RequestsOptions } from '../../wire/index.ts'
import type { NodeFor } from '../auth/node-for.ts'
import { perPrincipal } from '../auth/per-principal.ts'
import { guardedNodeMetrics } from '../guarded-callbacks.ts'
import { nodeInterfaces } from '../interfaces.ts'
import { OpenDocuments, OpenParts } from '../open-parts.ts'
import { closeRules } from '../node.ts'
import type { Node } from '../node.ts'
import type { NodeOptions, ThreadNodeOptions } from '../options.ts'
import { authOver, nodeAuthOver } from './auth.ts'
import { copyOf } from './copies.ts'
import { EngineClient } from './engine-client.ts'
import { MethodClient } from './method-client.ts'
import { NodeThread } from './node-thread.ts'
import type { Opened } from './protocol.ts'

export async function openThreadNode(options: NodeOptions | ThreadNodeOptions): Promise<Node> {
  const thread = new NodeThread(options)
  const { metrics, logger } = options
  const guarded = metrics && guardedNodeMetrics(metrics)
  const node = new Interfaces(thread, await thread.open(), guardedLogger(logger ?? standardErrorLogger)).node(guarded)
  // A thread that dies sends no last report.
  if (guarded) void thread.ended.then(() => setStoppedGauges(guarded))
  return Object.assign(node, { metrics, logger })
}

/** Builds the interfaces of the owner and of principals, and closes what they share when the node stops. */
class Interfaces {
  private readonly thread: NodeThread
  private readonly opened: Opened
  private readonly logger: Logger
  private readonly timing: RequestsOptions
  private readonly channels: EngineClient
  private readonly channelClients: ChannelClients
  private readonly owner: MethodClient
  private readonly watches: WatchSession
  private readonly engine: Engine
  private readonly sessions: Sessions
  private readonly syncs = new OpenParts<EngineSync>()
  private readonly openDocuments = new OpenDocuments()
  private readonly stopped: Promise<NitroError | undefined>

  constructor(thread: NodeThread, opened: Opened, logger: Logger) {
    this.logger = logger
    this.thread = thread
    this.opened = opened
    this.timing = {
      clock: systemClock,
      scheduler: systemScheduler,
      random: systemRandom,
      defaultTimeoutMs: thread.timeoutMs,
    }
    this.channels = new EngineClient(thread.channel, thread.shared)
    this.channelClients = new ChannelClients({ ...this.timing, logger })
    this.owner = new MethodClient(thread)
    const ports = { ...this.timing, channel: this.channels }
    const commands = new CommandSession({
      ...ports,
      caller: (needed) => (needed || thread.isAuthEnabled ? 'owner' : undefined),
    })
    const queries = new QueryRetrier(ports)
    this.watches = new WatchSession(ports)
    this.engine = tracedEngine({
      command: (program, method, args, options) => commands.command(program, method, args, options),
      query: (program, method, args, options) => queries.query(program, method, args, options),
      watch: (request, listener) => this.watches.watch(request, listener),
    })
    this.sessions = new Sessions({ ...this.timing, leases: createLeases(this.engine, systemScheduler), holderMs })
    thread.channel.handle({ conflict: (reason) => this.sessions.loseAll(new NitroError('Unavailable', reason)) })
    this.stopped = thread.ended.then((reason) => {
      for (const sync of this.syncs) sync.close()
      this.sessions.close()
      for (const part of [commands, queries, this.watches, this.channelClients]) part.close(reason)
      return reason
    })
  }

  node(metrics: Metrics | undefined): Node {
    const { thread, opened, owner, stopped, timing, logger } = this
    const interfaces = this.over(this.engine, owner, undefined)
    const { store } = interfaces
    void stopped.then(() => hostOf(store).close())
    const node: Node = {
      ...interfaces,
      queue: (name, options) => queues.queue(name, options),
      auth: nodeAuthOver(owner),
      trust: owner.methods<Trust>(['trust'], opened.trustMethods),
      address: opened.address,
      stopped,
      as: perPrincipal((principal) => this.as(principal)),
      act: (actor, deed, work) => this.act(actor, deed, work),
      status: () => copyData(thread.status),
      position: () => ({ ...thread.position }),
      ready: (options) =>
        owner.call<void>(['ready'], [options]).catch(async (error: unknown) => {
          throw isNitroError(error, 'Closed') ? (error.cause ?? error) : error
        }),
      close: (options) => this.close(store, queues, options),
      [Symbol.asyncDispose]: () => this.close(store, queues),
    }
    const queues = new HostedQueues(node, { ...timing, logger, metrics, timeoutMs: thread.timeoutMs })
    return node
  }

  private over(engine: Engine, client: MethodClient, principal: Principal | undefined): NodeFor {
    const { timing, logger, opened, syncs, openDocuments } = this
    const shared = {
      timing,
      logger,
      syncs,
      openDocuments,
      session: this.sessions.open,
      programs: opened.programs as readonly Program[],
    }
    const interfaces = nodeInterfaces(engine, [this.channels.relayConnection(principal)], shared)
    return Object.assign(interfaces, {
      channels: this.channelClients.on(this.channels.relayConnection(principal, 'openChannels')),
      auth: authOver(client),
      admin: client.methods<Admin>(['admin'], opened.adminMethods),
    })
  }

  /** A principal's requests go through the node's own `as`, which has the state to check them. */
  private as(principal: Principal): NodeFor {
    const caller = copyOf(principal) as Principal
    const client = new MethodClient(this.thread, caller)
    const engine: Engine = {
      ...client.methods<Omit<Engine, 'watch'>>(['engine'], ['command', 'query']),
      watch: (request, listener) => this.watches.watch({ ...request, caller }, listener),
    }
    return this.over(tracedEngine(engine), client, caller)
  }

  private async act<T>(actor: Actor, deed: Deed, work: () => Promise<T>): Promise<T> {
    const copies = [copyOf(actor), copyOf(deed)] as const
    let failure: { readonly code: unknown } | undefined
    try {
      return await work()
    } catch (error) {
      failure = { code: copyOf(Reflect.get(Object(error) as object, 'code')) }
      throw error
    } finally {
      await this.thread.channel.call('acted', ...copies, failure).catch(() => undefined)
    }
  }

  private async close(store: Store, queues: HostedQueues, options: Parameters<Node['close']>[0] = {}): Promise<void> {
    // As a listener for a signal or an event, close gets an argument that is not meant as options.
    if (typeof options === 'object') closeRules.check(options, 'close')
    await queues.closeBefore(() => this.openDocuments.closeBefore(() => this.leave(store, options)))
  }

  private async leave(store: Store, options: Parameters<Node['close']>[0]): Promise<void> {
    await Promise.all([...[...this.syncs].map((sync) => sync.withdraw()), hostOf(store).drain()])
    // The requests that were made before this call reach the node first.
    this.thread.channel.flush()
    await this.owner.call(['close'], [options]).catch((error: unknown) => {
      if (!isNitroError(error, 'Closed')) throw error
    })
    await this.stopped
  }
}
