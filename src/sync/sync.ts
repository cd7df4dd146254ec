/**
 * Implements the `sync` API of nodes and clients: locks, elections, semaphores, barriers, scheduled jobs and work
 * assignment.
 */
import { NitroError, timerMsMax } from '../../base/index.ts'
import { decodeInspectResult, encodeInspectArgs, syncKinds } from '../../execution/codec.ts'
import type { SyncMode, SyncResource } from '../../execution/codec.ts'
import type {
  AcquireOptions,
  Assignment,
  AssignOptions,
  Barrier,
  BarrierListOptions,
  BarrierStatus,
  BytesLike,
  DoubleBarrierOptions,
  Inspection,
  InspectOptions,
  JobListOptions,
  JobStatus,
  Latch,
  LatchOptions,
  Leader,
  LeaderOptions,
  LeaderView,
  Lock,
  NameOptions,
  ObserveOptions,
  OnceJob,
  OnceOptions,
  OnceRun,
  OwnedItem,
  SemaphoreOptions,
  Sync,
  SyncKind,
  SyncListed,
  SyncListOptions,
  Together,
  TryOptions,
} from '../api/index.ts'
import { timeLimitOf } from '../waiting/index.ts'
import { Acquirer } from './acquire.ts'
import { GroupMember } from './assign.ts'
import { CellBarrier, CellLatch, listBarriers } from './barriers.ts'
import { Cell } from './cell.ts'
import { enterTogether } from './double-barrier.ts'
import type { LastRound } from './double-barrier.ts'
import type { Grant } from './grant.ts'
import { listJobs } from './job-list.ts'
import { filterOf, hasPrefix, readResources } from './listing.ts'
import { HeldLeader, HeldLock } from './locks.ts'
import { bytesOf, checkCount, checkMs, groupOf, groupResource, kindOf, partyOf, resourceFor, text } from './names.ts'
import { Observation } from './observe.ts'
import { ScheduledJob } from './once.ts'
import {
  acquireRules,
  assignRules,
  enterRules,
  inspectRules,
  jobListRules,
  latchRules,
  leaderRules,
  nameRules,
  onceRules,
  readSyncOptions,
  semaphoreRules,
  syncListRules,
} from './option-rules.ts'
import { checkAcquire, checkFunction, checkSignal, waitTimeoutError } from './options.ts'
import type { SyncPorts } from './ports.ts'
import { refuseReentrant, runUnder } from './reentrancy.ts'
import { scheduleOf } from './schedule.ts'

/** Makes the interface. {@link EngineSync.close} ends its background work. */
export function createSync(ports: SyncPorts): EngineSync {
  return new EngineSync(ports)
}

export class EngineSync implements Sync {
  private readonly ports: SyncPorts
  private readonly acquirer: Acquirer
  private readonly lastRound: LastRound = { sequences: [] }
  /** Tells the locks of this node or client from those of others in the same process. */
  private readonly owner = Symbol('sync')

  constructor(ports: SyncPorts) {
    this.ports = ports
    this.acquirer = new Acquirer(ports)
  }

  /** The first step of an orderly close: hands jobs over and takes all waiters out of their queues, while the engine still works. */
  withdraw(): Promise<void> {
    return this.acquirer.withdraw()
  }

  /** Must be called before the engine is closed. */
  close(): void {
    this.acquirer.close()
  }

  async lock(name: BytesLike, given: AcquireOptions = {}): Promise<Lock> {
    const options = readSyncOptions(given, acquireRules, 'lock')
    return this.hold('lock', name, 'exclusive', 1, options)
  }

  async tryLock(name: BytesLike, given: TryOptions = {}): Promise<Lock | undefined> {
    const options = readSyncOptions(given, acquireRules, 'tryLock')
    const resource = named('lock', name, options)
    const wanted = { resource, mode: 'exclusive', capacity: 1 } as const
    const grant = await this.acquirer.acquire(wanted, { ...options, waitMs: 0 })
    return grant && new HeldLock(grant)
  }

  async withLock<T>(name: BytesLike, body: (lock: Lock) => Promise<T> | T, given: AcquireOptions = {}): Promise<T> {
    const options = readSyncOptions(given, acquireRules, 'withLock')
    checkFunction(body, 'the body of withLock')
    const grant = await this.grant(named('lock', name, options), 'exclusive', 1, options)
    try {
      const result = await runUnder(this.ports.context, this.owner, grant, async () => body(new HeldLock(grant)))
      if (grant.state === 'lost') grant.throwIfLost()
      return result
    } finally {
      await grant[Symbol.asyncDispose]()
    }
  }

  async leader(name: BytesLike, given: LeaderOptions = {}): Promise<Leader> {
    const options = readSyncOptions(given, leaderRules, 'leader')
    const resource = named('leader', name, options)
    const value = bytesOf(options.value ?? '', 'the value')
    const grant = await this.grant(resource, 'exclusive', 1, options, value)
    return new HeldLeader(grant, this.ports)
  }

  observe(name: BytesLike, given: ObserveOptions = {}): AsyncIterableIterator<LeaderView | undefined> {
    const options = readSyncOptions(given, nameRules, 'observe')
    const resource = named('leader', name, options)
    checkSignal(options.signal)
    return new Observation(this.ports, resource, options.signal)
  }

  async readLock(name: BytesLike, given: AcquireOptions = {}): Promise<Lock> {
    const options = readSyncOptions(given, acquireRules, 'readLock')
    return this.hold('rwlock', name, 'shared', 0, options)
  }

  async writeLock(name: BytesLike, given: AcquireOptions = {}): Promise<Lock> {
    const options = readSyncOptions(given, acquireRules, 'writeLock')
    return this.hold('rwlock', name, 'exclusive', 0, options)
  }

  async semaphore(name: BytesLike, given: SemaphoreOptions): Promise<Lock> {
    const options = readSyncOptions(given, semaphoreRules, 'semaphore')
    return this.hold('semaphore', name, 'shared', checkCount(options.permits, 'permits'), options)
  }

  barrier(name: BytesLike, given: NameOptions = {}): Barrier {
    const options = readSyncOptions(given, nameRules, 'barrier')
    return new CellBarrier(new Cell(this.ports, named('barrier', name, options), options))
  }

  async enter(name: BytesLike, given: DoubleBarrierOptions): Promise<Together> {
    const options = readSyncOptions(given, enterRules, 'enter')
    const count = checkCount(options.count, 'count')
    const resource = named('doubleBarrier', name, options)
    // A participant counts for the others from its grant on, so it must not be refused afterwards.
    if (options.waitMs !== 0) timeLimitOf(options.waitMs, 'waitMs')
    const grant = await this.grant(resource, 'shared', 0, options, bytesOf(String(count), 'the count'))
    const done = this.acquirer.waiters.add((reason) => grant.end('lost', reason))
    const limits = { signal: options.signal, waitMs: options.waitMs }
    return enterTogether(this.ports, grant, count, limits, this.lastRound).finally(done)
  }

  latch(name: BytesLike, given: LatchOptions): Latch {
    const options = readSyncOptions(given, latchRules, 'latch')
    const count = checkCount(options.count, 'count')
    return new CellLatch(new Cell(this.ports, named('latch', name, options), options), count)
  }

  async barriers(given: BarrierListOptions = {}): Promise<readonly BarrierStatus[]> {
    return listBarriers(this.ports.engine, readSyncOptions(given, jobListRules, 'barriers'))
  }

  once(given: OnceOptions, job: (run: OnceRun) => unknown): OnceJob {
    const options = readSyncOptions(given, onceRules, 'once')
    checkFunction(job, 'the job')
    if (options.missed !== undefined && options.missed !== 'skip' && options.missed !== 'run') {
      throw new NitroError('InvalidArgument', `missed is ${JSON.stringify(options.missed)}; it must be skip or run`)
    }
    const resource = resourceFor('once', options.name, options.namespace)
    checkAcquire({}, options)
    const schedule = scheduleOf(options, this.ports.cronOf)
    return new ScheduledJob(this.acquirer, { resource, options, schedule, job })
  }

  async jobs(given: JobListOptions = {}): Promise<readonly JobStatus[]> {
    return listJobs(this.ports, readSyncOptions(given, jobListRules, 'jobs'))
  }

  async removeJob(name: BytesLike, given: NameOptions = {}): Promise<boolean> {
    const { namespace, ...options } = readSyncOptions(given, nameRules, 'removeJob')
    const resource = resourceFor('once', name, namespace)
    const grant = await this.acquirer.acquire({ resource, mode: 'exclusive', capacity: 1 }, { ...options, waitMs: 0 })
    if (grant === undefined) {
      throw new NitroError(
        'Conflict',
        `the job ${text(resource.name)} still has instances; stop them first, and wait for the ttlMs of one that has crashed`,
      )
    }
    try {
      const cell = new Cell(this.ports, resource)
      const stored = await cell.read(options)
      return stored !== undefined && (await cell.set(stored, undefined, { ...options, token: grant.token })).done
    } finally {
      await grant[Symbol.asyncDispose]()
    }
  }

  assign(given: AssignOptions, work: (item: OwnedItem) => unknown): Assignment {
    const options = readSyncOptions(given, assignRules, 'assign')
    checkFunction(work, 'the work')
    checkAcquire({}, options)
    checkMs(options.graceMs, 'graceMs', 0, timerMsMax)
    groupResource(options.group, '', options.namespace)
    return new GroupMember(this.acquirer, { ...options, items: checkedItems(options) }, work)
  }

  async inspect(name: BytesLike, given: InspectOptions = {}): Promise<Inspection> {
    const options = readSyncOptions(given, inspectRules, 'inspect')
    const resource = inspected(name, options)
    const payload = await this.ports.engine.query('sync', 'inspect', encodeInspectArgs(resource), options)
    const { revision, holders, waiters } = decodeInspectResult(payload)
    return { revision, holders: holders.map(partyOf), waiters: waiters.map(partyOf) }
  }

  async list(given: SyncListOptions = {}): Promise<readonly SyncListed[]> {
    const options = readSyncOptions(given, syncListRules, 'list')
    const code = options.kind === undefined ? undefined : syncKinds[checkKind(options.kind)]
    const filter = filterOf(options)
    const { resources } = await readResources(this.ports.engine, { ...filter, kind: code }, options)
    return resources.flatMap(({ kind: found, namespace, name, holding, waiting, holder }) => {
      const kind = kindOf(found)
      const { group, item } = kind === 'assign' ? groupOf(name) : { group: new Uint8Array(name), item: undefined }
      // The item follows the group's name in the resource's name, but the prefix must match the group's name alone.
      if (kind === undefined || !hasPrefix(group, filter)) return []
      const bytes = { namespace: new Uint8Array(namespace), name: group, item }
      return [{ kind, ...bytes, holding, waiting, holder: holder && partyOf(holder) }]
    })
  }

  private async hold(
    kind: SyncKind,
    name: BytesLike,
    mode: SyncMode,
    capacity: number,
    options: AcquireOptions,
  ): Promise<Lock> {
    return new HeldLock(await this.grant(named(kind, name, options), mode, capacity, options))
  }

  private async grant(
    resource: SyncResource,
    mode: SyncMode,
    capacity: number,
    options: AcquireOptions,
    value?: Uint8Array,
  ): Promise<Grant> {
    refuseReentrant(this.ports.context, this.owner, resource)
    const grant = await this.acquirer.acquire({ resource, mode, capacity, value }, options)
    if (grant !== undefined) return grant
    throw waitTimeoutError(0)
  }
}

function checkKind(kind: SyncKind): SyncKind {
  if (Object.hasOwn(syncKinds, kind)) return kind
  throw new NitroError(
    'InvalidArgument',
    `${JSON.stringify(kind)} is no kind; known are ${Object.keys(syncKinds).join(', ')}`,
  )
}

/** The resource with this kind and name. Throws `InvalidArgument`, `KeyTooLarge`. */
function named(kind: SyncKind, name: BytesLike, options: NameOptions): SyncResource {
  return resourceFor(kind, name, options.namespace)
}

/** The resource to inspect. Throws `InvalidArgument`, `KeyTooLarge`. */
function inspected(name: BytesLike, { kind = 'lock', item, namespace }: InspectOptions): SyncResource {
  if (item !== undefined) checkItem(item)
  if (checkKind(kind) === 'assign') return groupResource(name, item ?? '', namespace)
  if (item === undefined) return resourceFor(kind, name, namespace)
  throw new NitroError('InvalidArgument', `item is given, and only groups have items, not ${kind}`)
}

function checkItem(item: unknown): void {
  if (typeof item === 'string' && item !== '') return
  throw new NitroError('InvalidArgument', `an item must be a string that is not empty, not ${JSON.stringify(item)}`)
}

/** A copy of the items of a group. Throws `InvalidArgument`, `KeyTooLarge`. */
function checkedItems({ group, items, namespace }: AssignOptions): readonly string[] {
  const given: unknown = items
  if (!Array.isArray(given)) throw new NitroError('InvalidArgument', 'items must be an array of strings')
  for (const item of items) {
    checkItem(item)
    groupResource(group, item, namespace)
  }
  return [...items]
}
