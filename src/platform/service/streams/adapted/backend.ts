/** Builds the streams of an app on a stream adapter: the requests that the cluster would answer, and consumer groups. */
import { NitroError, isBytes, text } from '../../../../../base/index.ts'
import { streamLimits } from '../../../../../execution/codec.ts'
import type {
  NewStreamEvent,
  RequestOptions,
  StreamBurial,
  StreamEvent,
  StreamGroupOptions,
  StreamPage,
  StreamReadOptions,
  StreamSettings,
  StreamStatus,
} from '../../../../api/index.ts'
import { encodeMsgpack } from '../../../../messages/codec.ts'
import { pause } from '../../../../waiting/index.ts'
import { adapterError, repeated, repeatedWithin } from '../../adapter-requests.ts'
import type { StoredStream, StreamAdapter } from '../adapter.ts'
import { checkPartitions, fullName } from '../backend.ts'
import type { GroupTerms, PartitionGrant, StreamBackend, StreamPorts, StreamRequests } from '../backend.ts'
import { deadLettersName, originOf } from '../derived-names.ts'
import { effective, lowestOf } from './checkpoint.ts'
import type { Checkpoint } from './checkpoint.ts'
import { inheritSizeLimit, stopInheriting } from './dead-limits.ts'
import { isAgeTakenOver, noteSetAge, takeOverDefaultAge } from './default-age.ts'
import { Delays, delayedName, delayedSettings, givenId } from './delays.ts'
import { AdapterGrant } from './grant.ts'
import { newGroup, rewound } from './group-state.ts'
import { groupCheckpoint, groupNames, groupState, loadCheckpoints } from './group-values.ts'
import { checkedOffset, markAt } from './history.ts'
import type { AppendAttempts } from './keyed-appender.ts'
import { Logs, checkSize, defaultSettings, numberOf, recentMs } from './logs.ts'
import type { LoggedEvent } from './logs.ts'
import { Member } from './member.ts'
import type { Claim, MemberPorts } from './member.ts'
import { Retention } from './retention.ts'

/** How often a reader that follows asks for a stream that does not exist yet. */
const absentPauseMs = 250

export interface AdapterBackendPorts extends MemberPorts, Pick<StreamPorts, 'logger'> {
  readonly timeoutMs: number
}

export class AdapterBackend implements StreamBackend, StreamRequests {
  readonly namespace: string
  readonly streams: StreamRequests = this
  /** The last failure after which a request was repeated, until one succeeds. */
  requestFailure: NitroError | undefined
  private readonly adapter: StreamAdapter
  private readonly ports: AdapterBackendPorts
  private readonly logs: Logs
  /** What this app has asked for, in case it must create a stream again. */
  private readonly settings = new Map<string, Partial<StreamSettings>>()
  /** The id of the stream that was last given this app's limits. */
  private readonly limited = new Map<string, string>()
  private readonly delays = new Map<string, Delays>()
  private readonly retentions = new Map<string, Retention>()
  private readonly closing = new AbortController()

  constructor(adapter: StreamAdapter, namespace: string, ports: AdapterBackendPorts) {
    this.adapter = adapter
    this.namespace = namespace
    this.ports = ports
    this.logs = new Logs(adapter, ports)
  }

  connect(signal: AbortSignal): Promise<void> {
    return this.request({ signal }, async () => this.adapter.connect?.())
  }

  async close(): Promise<void> {
    this.closing.abort(new NitroError('Closed', 'the app was closed'))
    await Promise.all([...this.delays.values(), ...this.retentions.values()].map((one) => one.close()))
  }

  /** Stores the events of one append in order, and returns the last sequence, or 0 if they are delayed. */
  async append(
    shortName: string,
    events: readonly NewStreamEvent[],
    { signal, failed }: AppendAttempts,
  ): Promise<number> {
    const name = fullName(this, shortName)
    if (events.length > 1 && this.adapter.splitsLists !== true) throw listRefusal()
    let sequence = 0
    for (const [at, event] of events.entries()) {
      try {
        sequence = await repeated(this.ports.scheduler, signal, this.attemptOf(name, event), failed)
      } catch (error) {
        throw at > 0 && error instanceof NitroError ? partlyAppended(error, at) : error
      }
    }
    return sequence
  }

  set(name: string, settings: Partial<StreamSettings>): Promise<void> {
    const { partitions: _, ...limits } = settings
    return this.request({}, async () => {
      const stream = await this.logs.ensure(name, settings)
      checkPartitions(name.slice(name.indexOf('/') + 1), settings, stream.partitions)
      this.settings.set(name, { ...this.settings.get(name), ...settings })
      if (Object.keys(limits).length === 0) return
      if (originOf(name) !== undefined && limits.retainBytes !== undefined) await stopInheriting(this.adapter, stream)
      if (limits.retainMs !== undefined) await noteSetAge(this.adapter, stream)
      await this.adapter.retain(stream, limits)
      this.limited.set(name, stream.id)
    })
  }

  async read(name: string, options: StreamReadOptions): Promise<StreamPage> {
    const { signal, waitMs = 0, timeoutMs = this.ports.timeoutMs } = options
    this.delaysOf(name)
    const page = await this.request({ signal, timeoutMs: timeoutMs + waitMs }, (stop) =>
      this.logs.read(name, options, stop),
    )
    if (page.number === 0 && waitMs > 0) await pause(this.ports.scheduler, absentPauseMs, signal)
    return page
  }

  /** With `group`, as consumers ask every second, no checkpoints are read, and the offsets are those at which it began. */
  status(
    name: string,
    options: RequestOptions & { readonly group?: string | undefined } = {},
  ): Promise<StreamStatus | undefined> {
    const { group } = options
    return this.request(options, async () => {
      const [stream, delayed] = await Promise.all([
        this.logs.describe(name),
        group === undefined ? this.logs.describe(delayedName(name)) : undefined,
      ])
      if (stream === undefined) return undefined
      const names = group === undefined ? ((await groupNames(this.adapter, stream).load()).value ?? []) : [group]
      const groups = await Promise.all(names.map((one) => this.groupStatus(stream, one, group === undefined)))
      const { first, next, bytes, partitions, retainBytes, retainMs = Infinity } = stream
      return {
        name,
        number: numberOf(stream),
        first,
        next,
        bytes,
        partitions,
        retainBytes,
        retainMs,
        delayed: delayed?.count ?? 0,
        groups: groups.flat(),
      }
    })
  }

  begin(name: string, group: string, from: number | 'end', options: StreamGroupOptions = {}): Promise<boolean> {
    return this.request(options, async (signal) => {
      const stream = await this.logs.existing(name, options.number)
      await this.addGroupName(stream, group)
      const next = from === 'end' ? stream.next : Math.max(1, from)
      const first = newGroup(stream.partitions, next, await markAt(this.logs, stream, next - 1, signal))
      return (
        (await groupState(this.adapter, stream, group).update((state) => (state === undefined ? first : undefined))) !==
        undefined
      )
    })
  }

  rewind(name: string, group: string, to: number | 'end', options: RequestOptions = {}): Promise<number> {
    return this.request(options, async (signal) => {
      const stream = await this.logs.existing(name, undefined)
      const from = to === 'end' ? stream.next : Math.max(stream.first, to)
      if (from > stream.next) throw new NitroError('InvalidArgument', `the stream ${name} ends before ${from}`)
      const mark = await markAt(this.logs, stream, from - 1, signal)
      await groupState(this.adapter, stream, group).update((state) => {
        if (state === undefined) throw noGroup(name, group)
        return rewound(state, from, mark)
      })
      return from
    })
  }

  retainBacklog(name: string, group: string, isRetained: boolean, options: RequestOptions = {}): Promise<boolean> {
    return this.setBacklog(name, group, isRetained, isRetained, options)
  }

  protect(name: string, group: string, isRetained: boolean, options: RequestOptions = {}): Promise<boolean> {
    return this.setBacklog(name, group, true, isRetained || undefined, options)
  }

  join(terms: GroupTerms, own: (grant: PartitionGrant) => Promise<void>): { leave(): Promise<void> } {
    const { stream: name, number, group, ttlMs, onError } = terms
    const leaving = new AbortController()
    const siblings = new Map<number, AdapterGrant>()
    const join = (stream: StoredStream): Member =>
      new Member(this.ports, {
        ttlMs,
        onError,
        shared: groupState(this.adapter, stream, group),
        onTurn: (isAnswered) => {
          if (isAnswered) this.retentionOf(name)?.applyIfDue()
          for (const grant of siblings.values()) {
            if (isAnswered) grant.settleDoubt()
            else grant.doubt()
          }
        },
        own: (claim) => {
          const grant = this.grantOf(stream, group, claim, siblings)
          siblings.set(claim.partition, grant)
          return own(grant).finally(() => siblings.delete(claim.partition))
        },
      })
    this.delaysOf(name)
    const described = repeated(
      this.ports.scheduler,
      leaving.signal,
      () => this.logs.existing(name, number, Infinity),
      onError,
    )
    let member: Member | undefined
    // `repeated` has reported the failure.
    described.then(
      (stream) => (member = leaving.signal.aborted ? undefined : join(stream)),
      () => undefined,
    )
    return {
      async leave() {
        leaving.abort()
        await member?.leave()
      },
    }
  }

  /** If `isRetained` is undefined, the group keeps that setting. */
  private setBacklog(
    name: string,
    group: string,
    isProtected: boolean,
    isRetained: boolean | undefined,
    options: RequestOptions,
  ): Promise<boolean> {
    return this.request(options, async () => {
      const stream = await this.logs.existing(name, undefined)
      if (isProtected) await takeOverDefaultAge(this.adapter, stream)
      const written = await groupState(this.adapter, stream, group).update((state) => {
        if (state === undefined) throw noGroup(name, group)
        const { retainsBacklog: wasRetained = false, isProtected: wasProtected = false } = state
        const retainsBacklog = isRetained ?? wasRetained
        const isSame = retainsBacklog === wasRetained && isProtected === wasProtected
        return isSame ? undefined : { ...state, retainsBacklog, isProtected }
      })
      return written !== undefined
    })
  }

  private grantOf(
    stream: StoredStream,
    group: string,
    claim: Claim,
    siblings: ReadonlyMap<number, AdapterGrant>,
  ): AdapterGrant {
    const deadName = deadLettersName(stream.name, group)
    return new AdapterGrant({
      claim,
      siblings,
      shared: groupCheckpoint(this.adapter, stream, group, claim.partition),
      checkedOffset: (checkpoint) => this.checkedOffset(stream, group, claim, checkpoint),
      appendDead: (event, burial, signal) => {
        const id = `dead/${stream.id}/${claim.state.rewoundAt}/${event.sequence}/${event.atMs}`
        return this.request({ signal }, async () => {
          const current = await this.logs.existing(stream.name, undefined, recentMs)
          const dead = await this.logs.ensure(deadName, this.settings.get(deadName) ?? {}, recentMs)
          await inheritSizeLimit(this.adapter, dead, current)
          await takeOverDefaultAge(this.adapter, dead)
          return this.store(deadName, id, { ...deadLetterOf(current, event, burial), isMoved: true })
        })
      },
    })
  }

  private async checkedOffset(
    stream: StoredStream,
    group: string,
    { partition, state }: Claim,
    { next, mark }: Checkpoint,
  ): Promise<number> {
    const current = await this.logs.existing(stream.name, numberOf(stream), recentMs)
    const progress = { partition, from: state.from, next, mark }
    const offset = await checkedOffset(this.logs, current, progress, this.closing.signal)
    if (offset < next) {
      const fields = { stream: stream.name, group, partition, from: next, to: offset }
      this.ports.logger.warn(fields, 'a group goes back, because its stream has lost events and reuses their sequences')
    }
    return offset
  }

  /** Returns the function that makes one attempt. All attempts have the same id, so at most one takes effect. */
  private attemptOf(name: string, given: NewStreamEvent): () => Promise<number> {
    const [key, id] = [given.key, given.id].map((one) => (isBytes(one) ? text(one) : one))
    const event = { key, value: given.value as Uint8Array, traceContext: given.traceContext }
    const storedId = id === undefined ? this.logs.newId() : givenId(id)
    if (given.delayMs === undefined && given.dueAtMs === undefined) return () => this.store(name, storedId, event)
    if (this.adapter.remove === undefined)
      throw new NitroError(
        'InvalidArgument',
        "delayMs and at are not possible, because this app's stream adapter can't remove events",
      )
    const nowMs = Math.ceil(this.ports.clock.wallMs())
    const dueMs = Math.max(nowMs + (given.delayMs ?? 0), given.dueAtMs ?? 0)
    return async () => {
      // The stream exists from its first append on, as in the cluster.
      checkSize(await this.logs.ensure(name, this.settings.get(name) ?? {}, Infinity), event.value)
      await this.logs.append(delayedName(name), delayedSettings, storedId, { ...event, dueMs, id })
      this.delaysOf(name)?.wakeup.notify()
      return 0
    }
  }

  private async store(name: string, id: string, event: LoggedEvent): Promise<number> {
    try {
      if (this.limited.has(name)) await this.restoreLimits(name)
      return await this.logs.append(name, this.settings.get(name) ?? {}, id, event)
    } finally {
      // A refused append counts too, or a broker that is full would stay so.
      this.retentionOf(name)?.noteAppend(event.value)
    }
  }

  /** After a removal, another app may have created the stream without this app's limits. */
  private async restoreLimits(name: string): Promise<void> {
    const settings = this.settings.get(name) ?? {}
    const stream = await this.logs.ensure(name, settings, 5 * recentMs)
    if (stream.id === this.limited.get(name)) return
    const limits = (await isAgeTakenOver(this.adapter, stream)) ? { ...stream, retainMs: undefined } : stream
    for (const limit of ['retainBytes', 'retainMs'] as const) {
      const [has = defaultSettings[limit], wanted = has] = [limits[limit], settings[limit]]
      const isAdopted = has === defaultSettings[limit] && (wanted > has || stream.next === 1)
      if (isAdopted && wanted !== has) await this.adapter.retain(stream, { [limit]: wanted })
    }
    this.limited.set(name, stream.id)
  }

  private retentionOf(name: string): Retention | undefined {
    if (this.closing.signal.aborted) return undefined
    if (!this.retentions.has(name)) this.retentions.set(name, new Retention(name, { ...this.ports, logs: this.logs }))
    return this.retentions.get(name)
  }

  /** Makes this app one of those that release the delayed events of a stream. */
  private delaysOf(name: string): Delays | undefined {
    if (this.adapter.remove !== undefined && !this.closing.signal.aborted && !this.delays.has(name)) {
      const append = (id: string, event: LoggedEvent): Promise<number> => this.store(name, id, event)
      this.delays.set(name, new Delays(name, { ...this.ports, logs: this.logs, append }))
    }
    return this.delays.get(name)
  }

  /** Operators remove a group's values in the adapter's system, so its name stays until the room is needed. */
  private async addGroupName(stream: StoredStream, group: string): Promise<void> {
    const limit = streamLimits.groups
    const { value: listed = [] } = await groupNames(this.adapter, stream).load()
    const removed = new Set<string>()
    if (listed.length >= limit && !listed.includes(group)) {
      const states = await Promise.all(listed.map((one) => groupState(this.adapter, stream, one).load()))
      for (const [at, one] of listed.entries()) if (states[at]?.value === undefined) removed.add(one)
    }
    await groupNames(this.adapter, stream).update((names = []) => {
      if (names.includes(group)) return undefined
      const kept = names.filter((one) => !removed.has(one))
      if (kept.length < limit) return [...kept, group].sort()
      const details = { name: 'groups', limit }
      throw new NitroError('LimitExceeded', `a stream can have at most ${limit} groups`, { details })
    })
  }

  private async groupStatus(stream: StoredStream, name: string, isExact: boolean): Promise<StreamStatus['groups']> {
    const { value: state } = await groupState(this.adapter, stream, name).load()
    if (state === undefined) return []
    const checkpoints = isExact
      ? await loadCheckpoints(this.adapter, stream, name, state)
      : state.owners.map(() => effective(undefined, state))
    return [{ name, places: checkpoints.map(lowestOf), rewoundAt: state.rewoundAt }]
  }

  private request<T>(options: RequestOptions, attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { signal, timeoutMs = this.ports.timeoutMs } = options
    return repeatedWithin(this.ports.scheduler, { timeoutMs, signals: [signal, this.closing.signal] }, async (stop) => {
      try {
        const result = await attempt(stop)
        this.requestFailure = undefined
        return result
      } catch (thrown) {
        const error = adapterError(thrown)
        if (error.retryable && !stop.aborted) this.requestFailure = error
        throw error
      }
    })
  }
}

/** Leaves out what exceeds the limits of an append, as a message of another program may. */
function deadLetterOf(stream: StoredStream, event: StreamEvent, burial: StreamBurial): LoggedEvent {
  const key = event.key && text(event.key.subarray(0, streamLimits.keyBytes))
  const traceContext = event.traceContext?.slice(0, streamLimits.traceBytes)
  if (event.value.length <= stream.valueBytesMax) return { key, value: event.value, traceContext, burial }
  const reason = `the value is too large to copy, and is only in ${stream.name}: ${burial.reason}`
  return { key, value: encodeMsgpack(null), traceContext, burial: { ...burial, reason } }
}

function noGroup(stream: string, group: string): NitroError {
  return new NitroError('NotFound', `the stream ${stream} has no group ${group}`)
}

function listRefusal(): NitroError {
  return new NitroError(
    'InvalidArgument',
    "a list can't be appended atomically to a stream outside the cluster. Append its events one by one, which keeps " +
      'the order of a key also if you await them together. For NATS, ?split-lists=true in the address does that for you',
  )
}

function partlyAppended(cause: NitroError, count: number): NitroError {
  const { code, message, retryable, details } = cause
  const options = { retryable, details, executed: 'maybe', cause } as const
  return new NitroError(code, `${message}; the first ${count} events of the list are appended`, options)
}
