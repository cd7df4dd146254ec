/**
 * A view of a node's interfaces (store, leases, admin and so on) that acts as one user. The user is attached to every
 * request, so none escapes the permission checks.
 */
import { ByteReader, isNitroError } from '../../../base/index.ts'
import { anonymous, findBuiltinCommand } from '../../../execution/index.ts'
import type { Caller, Principal, Program } from '../../../execution/index.ts'
import type {
  Admin,
  Auth,
  Draws,
  Engine,
  EventStreams,
  Leases,
  OpenSession,
  ProgramsOf,
  ReadOptions,
  RequestOptions,
  Store,
  Sync,
} from '../../api/index.ts'
import {
  createDraws,
  createLeases,
  createPrograms,
  createSettingsAdmin,
  createStore,
  createStreams,
  tracedEngine,
} from '../../store/index.ts'
import type { DocumentsPorts } from '../../store/index.ts'
import { createDeployments } from '../../store/deployments.ts'
import { createClusterAdmin, createRightsQueries } from '../../wire/index.ts'
import type { CallSender, CommandSession, QueryRetrier, WatchSession } from '../../wire/index.ts'
import type { LocalAuth } from './node-auth.ts'

/** The interfaces of a node for one user. */
export interface NodeFor<List extends readonly Program[] = readonly []> {
  readonly engine: Engine
  readonly store: Store
  readonly leases: Leases
  readonly streams: EventStreams
  readonly draws: Draws
  readonly session: OpenSession
  readonly sync: Sync
  readonly programs: ProgramsOf<List>
  readonly admin: Admin
  readonly auth: Auth
}

export interface NodeForOptions<List extends readonly Program[]> {
  readonly principal: Principal
  readonly auth: LocalAuth
  readonly commands: CommandSession
  readonly queries: QueryRetrier
  readonly watches: WatchSession
  readonly timing: DocumentsPorts
  readonly session: OpenSession
  readonly sender: CallSender
  readonly sync: (engine: Engine) => Sync
  readonly programs: List | undefined
}

/** Makes each interface when it is first used, because most callers that act for a user need only one. */
export class ActingNode<List extends readonly Program[]> implements NodeFor<List> {
  readonly engine: Engine
  readonly session: OpenSession
  private readonly options: NodeForOptions<List>
  private parts: Partial<Omit<NodeFor<List>, 'engine' | 'session'>> = {}

  constructor(options: NodeForOptions<List>) {
    this.options = options
    this.session = options.session
    this.engine = tracedEngine(engineFor(options))
  }

  get store(): Store {
    return this.part('store', () => createStore(this.engine, this.options.timing))
  }

  get leases(): Leases {
    return this.part('leases', () => createLeases(this.engine, this.options.timing.scheduler))
  }

  get streams(): EventStreams {
    return this.part('streams', () => createStreams(this.engine))
  }

  get draws(): Draws {
    return this.part('draws', () => createDraws(this.engine, this.options.timing))
  }

  get sync(): Sync {
    return this.part('sync', () => this.options.sync(this.engine))
  }

  get programs(): ProgramsOf<List> {
    return this.part('programs', () => createPrograms<List>(this.engine, this.options.programs))
  }

  get admin(): Admin {
    const { sender, timing } = this.options
    return this.part('admin', () => ({
      ...createClusterAdmin(sender),
      ...createDeployments(this.engine, timing),
      ...createSettingsAdmin(this.engine),
    }))
  }

  get auth(): Auth {
    const { auth, principal, sender } = this.options
    return this.part('auth', () => Object.assign(auth.for(principal), createRightsQueries(sender)))
  }

  private part<K extends keyof typeof this.parts>(name: K, make: () => NodeFor<List>[K]): NodeFor<List>[K] {
    const known = this.parts[name] as NodeFor<List>[K] | undefined
    if (known !== undefined) return known
    const made = make()
    this.parts = { ...this.parts, [name]: made }
    return made
  }
}

function engineFor<List extends readonly Program[]>(options: NodeForOptions<List>): Engine {
  const { auth, commands, queries, watches, principal } = options
  const caller = (): Caller => (auth.enabled ? auth.renewed(principal) : anonymous)
  return {
    command: (program, method, args, given?: RequestOptions) =>
      retryOnOldRevision(auth, given, () => {
        const by = caller()
        const row = findBuiltinCommand(program, method)
        const refusal = row && auth.proposalRefusal(by, row, new ByteReader(args))
        return refusal === undefined ? commands.command(program, method, args, given, by) : Promise.reject(refusal)
      }),
    query: (program, method, args, given?: ReadOptions) =>
      retryOnOldRevision(auth, given, () => queries.query(program, method, args, given, caller())),
    watch: (request, listener) => watches.watch({ ...request, caller: principal }, listener),
  }
}

/** Runs a request. If this node lagged and the request had an old auth revision, it is run again after the node has caught up. */
function retryOnOldRevision<T>(
  auth: LocalAuth,
  options: RequestOptions | undefined,
  run: () => Promise<T>,
): Promise<T> {
  if (!auth.enabled) return run()
  return run().catch(async (error: unknown) => {
    if (!isNitroError(error, 'AuthOldRevision') || error.executed !== 'no') throw error
    await auth.reach(Number(error.details['authRevision']), options)
    return run()
  })
}
