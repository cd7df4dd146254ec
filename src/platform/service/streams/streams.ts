/**
 * Implements `app.stream()`. It shares one appender among all handles with the same name, tracks consumers, and drains
 * both at shutdown.
 */
import { NitroError, OptionRules, checkObject, messageOf } from '../../../../base/index.ts'
import type { Random } from '../../../../base/index.ts'
import type { Op, RequestOptions } from '../../../api/index.ts'
import {
  checkSignal,
  checkTimeout,
  checkValues,
  encodeEvents,
  finalCommitMs,
  wrongOption,
} from '../../../messages/codec.ts'
import { Appender, NameCache, inCreateSpan, inSendSpan } from '../../../messages/index.ts'
import type { Around, Context } from '../../../messages/index.ts'
import { atMost, drainsOf } from '../../../waiting/index.ts'
import { AdapterBackend } from './adapted/backend.ts'
import { KeyedAppender } from './adapted/keyed-appender.ts'
import type { StreamAdapter } from './adapter.ts'
import type {
  AppendOptions,
  AppendedOptions,
  ConsumeOptions,
  Consumer,
  Event,
  From,
  ReadEventsOptions,
  Stream,
  StreamOptions,
} from './api.ts'
import { fullName, setStream } from './backend.ts'
import type { StreamBackend, StreamPorts } from './backend.ts'
import { clusterBackend } from './cluster-backend.ts'
import type { ClusterState } from './cluster-backend.ts'
import { GroupConsumer } from './consumer.ts'
import { discardDeadLetters, retryDeadLetters } from './dead-letters.ts'
import { appendOp } from './events.ts'
import { checkFrom, groupName, readConsumeOptions, readStreamOptions, streamName } from './input.ts'
import { Isolation } from './isolation.ts'
import { firstFrom, readEvents, summaryOf } from './reader.ts'
import type { StreamSpec } from './reader.ts'
import { appendedRefusal, txnRefusal, usesTxn } from './txn-refusal.ts'

/** What other job queues take with each job. */
const unsupported = [
  { names: ['jobId'], advice: 'did you mean id?' },
  { names: ['attempts', 'backoff', 'retryForMs'], advice: 'give it to consume()' },
  { names: ['priority'], advice: 'use a stream for each priority' },
]

const appendRules = new OptionRules<AppendOptions>(
  { key: 'any', id: 'any', delayMs: 'any', at: 'any', signal: 'any', timeoutMs: 'any' },
  { strict: true, unsupported },
)

const appendedRules = new OptionRules<AppendedOptions>(
  { key: 'any', id: 'any', delayMs: 'any', at: 'any' },
  { strict: true, unsupported },
)

const requestRules = new OptionRules<RequestOptions>({ signal: 'any', timeoutMs: 'any' }, { strict: true })

const readEventsRules = new OptionRules<ReadEventsOptions>(
  { from: 'any', follow: 'truthy', signal: 'any' },
  { strict: true },
)

export interface StreamsOptions extends Omit<StreamPorts, 'backend'> {
  readonly random: Random
  /** These throw if the cluster is out of reach, and `Closed` after the end of the app. */
  readonly namespace: () => Promise<string>
  readonly state: () => Promise<ClusterState>
  /** Their results, once they are known. */
  readonly known: { readonly namespace: string | undefined; readonly state: ClusterState | undefined }
  /** Undefined if the streams are kept in the cluster. */
  readonly adapter: (() => Promise<StreamAdapter>) | undefined
  readonly interceptors: readonly Around[]
  readonly timeoutMs: number
  readonly drainMs: number
}

/** What all streams of one name share. */
interface SharedStream {
  readonly appender: Appender | KeyedAppender
  /** Keyed by the requested settings. The value is true once the cluster has applied them. */
  readonly prepared: Map<string, Promise<void> | true>
  /**
   * Consumers that are still creating their groups. Appends wait for them, so that a group starting at `latest` sees
   * those appends.
   */
  readonly beginning: Set<Promise<void>>
}

export class Streams {
  private readonly options: StreamsOptions & StreamPorts
  private readonly shared = new NameCache<SharedStream>(
    (name) => ({ appender: this.newAppender(name), prepared: new Map(), beginning: new Set() }),
    ({ appender, beginning }) => appender.isIdle && beginning.size === 0,
  )
  private readonly consumers = new Set<GroupConsumer>()
  private readonly ending = new AbortController()
  private adapted: AdapterBackend | undefined
  private readonly isolation: Isolation
  /** The drain deadline. Undefined until shutdown begins. */
  private drainedMs: number | undefined

  constructor(options: StreamsOptions) {
    this.options = { ...options, backend: () => this.backend() }
    this.isolation = new Isolation(options.scheduler)
  }

  /** Throws `InvalidArgument`. */
  stream(name: string, options: StreamOptions): Stream {
    const described = { name: streamName(name), ...readStreamOptions(options) }
    const settingsKey = JSON.stringify(described.settings)
    return {
      append: (event, given = {}) =>
        inSendSpan(described.name, event, (trace) => this.append(described, settingsKey, event, given, trace)),
      appended: (event, given = {}) =>
        inCreateSpan(described.name, (trace) => this.appended(described, settingsKey, event, given, trace)),
      read: (given) => this.read(described, given),
      consume: (group, handler, given) => this.consume(described, group, handler, given),
      rewind: (group, to, given = {}) => this.rewind(described, group, to, given),
      retryDeadLetters: (group, which, given = {}) => this.settle(retryDeadLetters, described, group, which, given),
      discardDeadLetters: (group, which, given = {}) => this.settle(discardDeadLetters, described, group, which, given),
      status: async (given: RequestOptions = {}) => summaryOf(await this.backend(), described, given),
    }
  }

  /** Connects the adapter, if there is one. Rejects if its system refuses, or is out of reach for `timeoutMs`. */
  async connect(signal: AbortSignal): Promise<void> {
    const { adapter } = this.options
    if (adapter !== undefined) await (await this.adapterBackend(adapter)).connect(signal)
  }

  /** Resolves when the groups of all consumers exist. Rejects if one is denied. */
  async ready(): Promise<void> {
    await Promise.all([...this.consumers].map((consumer) => consumer.ready()))
  }

  /** Closes all consumers, giving running handlers `drainMs` to finish. */
  async drain(): Promise<void> {
    const { clock, scheduler, drainMs } = this.options
    this.drainedMs = clock.monotonicMs() + drainsOf(scheduler).limit(drainMs)
    for (const consumer of this.consumers) void consumer.close()
    await Promise.all([...this.consumers].map(({ ended }) => ended))
  }

  /** Waits for pending appends for the rest of `drainMs`, but at least a second, and then fails the remaining ones. */
  async close(): Promise<void> {
    const { clock, scheduler } = this.options
    const appenders = [...this.shared.values()].map(({ appender }) => appender)
    const leftMs = Math.max(finalCommitMs, (this.drainedMs ?? 0) - clock.monotonicMs())
    if (appenders.length > 0) await atMost(scheduler, leftMs, Promise.all(appenders.map((one) => one.drained())))
    this.ending.abort()
    for (const { appender } of this.shared.values()) appender.close()
    await this.adapted?.close()
  }

  private async append(
    stream: StreamSpec,
    settingsKey: string,
    event: unknown,
    options: AppendOptions,
    traceContext: string | undefined,
  ): Promise<{ readonly sequence: number }> {
    checkObject(options, 'the second argument of append()', "{ key: 'customer-3' }")
    appendRules.check(options, 'append()')
    const { key, signal, timeoutMs = this.options.timeoutMs } = options
    checkTimeout(timeoutMs)
    checkSignal(signal)
    if (this.ending.signal.aborted) throw closed()
    const values: readonly unknown[] = Array.isArray(event) ? event : [event]
    if (values.length === 0) return { sequence: 0 }
    const checked = stream.schema && checkValues(stream.schema, values)
    checked?.catch(() => undefined)
    const { events, bytes, isDelayed } = encodeEvents(values, options, traceContext)
    const shared = this.shared.get(stream.name)
    const prepared = this.prepare(shared, stream, settingsKey)
    const isFree = checked === undefined && shared.beginning.size === 0
    const after = isFree ? prepared : Promise.all([checked, prepared, ...shared.beginning])
    return shared.appender.append({
      events,
      bytes,
      isDelayed,
      key,
      settings: givenSettings(stream),
      timeoutMs,
      signal,
      after,
    })
  }

  private appended(
    stream: StreamSpec,
    settingsKey: string,
    event: unknown,
    options: AppendedOptions,
    traceContext: string | undefined,
  ): Op<{ readonly sequence: number }> {
    checkObject(options, 'the second argument of appended()', "{ key: 'customer-3' }")
    appendedRules.check(options, 'appended()')
    if (this.options.adapter !== undefined) throw appendedRefusal()
    const { name, schema } = stream
    const checked = schema && checkValues(schema, [event])
    if (checked !== undefined) {
      checked.catch(() => undefined)
      throw new NitroError('InvalidArgument', `appended() needs a synchronous schema; that of ${name} is asynchronous`)
    }
    const { namespace } = this.options.known
    if (namespace === undefined) {
      throw new NitroError('InvalidArgument', 'appended() needs the namespace of the app: first await app.state()')
    }
    const op = appendOp(
      fullName({ namespace }, name),
      encodeEvents([event], options, traceContext),
      givenSettings(stream),
    )
    // Send the settings now, ahead of the transaction, which does not change limits that were set before.
    this.prepare(this.shared.get(name), stream, settingsKey)?.catch((error: unknown) => {
      this.options.logger.error(
        { stream: name, reason: messageOf(error) },
        'the settings of a stream could not be applied',
      )
    })
    return op
  }

  private read(stream: StreamSpec, options: ReadEventsOptions): AsyncIterable<Event<unknown>> {
    checkObject(options, 'what read() is given', "{ from: 'earliest' }")
    readEventsRules.check(options, 'read()')
    checkSignal(options.signal)
    return readEvents(this.options, stream, { ...options, from: checkFrom(options.from) }, this.ending.signal)
  }

  private consume(
    stream: StreamSpec,
    group: string,
    handler: (event: Event<unknown>, context: Context) => unknown,
    options: ConsumeOptions,
  ): Consumer {
    groupName(group)
    if (typeof handler !== 'function') {
      throw new NitroError('InvalidArgument', `the handler of the group ${group} must be a function`)
    }
    const terms = readConsumeOptions(options)
    if (this.options.adapter !== undefined && usesTxn(handler)) throw txnRefusal(group)
    if (this.drainedMs !== undefined) throw closed()
    const consumer = new GroupConsumer({
      ...this.options,
      ...stream,
      ...terms,
      group,
      handler,
      isolation: this.isolation,
      lagged: () => this.measureLag(),
    })
    const { beginning } = this.shared.get(stream.name)
    this.consumers.add(consumer)
    beginning.add(consumer.tried)
    void consumer.tried.then(() => beginning.delete(consumer.tried))
    void consumer.ended.then(() => this.consumers.delete(consumer) && this.measureLag())
    return consumer
  }

  private async rewind(
    { name }: StreamSpec,
    group: string,
    to: From,
    options: RequestOptions,
  ): Promise<{ readonly position: number }> {
    checkObject(options, 'the third argument of rewind()', '{ timeoutMs: 5000 }')
    requestRules.check(options, 'rewind()')
    groupName(group)
    const from = checkFrom(to, 'the position')
    const backend = await this.backend()
    const { streams } = backend
    const stream = fullName(backend, name)
    const known = typeof from === 'object' ? await firstFrom(streams, stream, { ...options, from }) : from
    const next = known === 'earliest' ? 1 : known === 'latest' ? 'end' : known
    return { position: await streams.rewind(stream, group, next, options) }
  }

  private async settle(
    how: typeof discardDeadLetters,
    { name }: StreamSpec,
    group: string,
    which: number | 'all',
    options: RequestOptions,
  ): Promise<number> {
    checkObject(options, 'the third argument', '{ timeoutMs: 5000 }')
    requestRules.check(options, `${how === retryDeadLetters ? 'retry' : 'discard'}DeadLetters()`)
    groupName(group)
    if (which !== 'all' && !(Number.isSafeInteger(which) && which >= 1))
      throw wrongOption('the second argument', which, "the sequence number of a dead letter, or 'all'")
    if (this.options.adapter !== undefined) {
      const advice = `consume ${name}.dead.${group} with the group ${group} instead`
      throw new NitroError(
        'InvalidArgument',
        `dead letters outside the cluster can't be retried or discarded: ${advice}`,
      )
    }
    return this.inCluster((state, namespace) =>
      how(state, { stream: fullName({ namespace }, name), group, which }, options),
    )
  }

  private measureLag(): void {
    this.options.metrics?.set(
      'nitrostate_stream_lag_events',
      [...this.consumers].reduce((sum, { lag }) => sum + lag, 0),
    )
  }

  private newAppender(name: string): Appender | KeyedAppender {
    const { adapter } = this.options
    if (adapter !== undefined) {
      return new KeyedAppender({
        ...this.options,
        requestFailure: () => this.adapted?.requestFailure,
        send: async (events, attempts) =>
          (this.adapted ?? (await this.adapterBackend(adapter))).append(name, events, attempts),
      })
    }
    return new Appender({
      ...this.options,
      send: (events, options) =>
        this.inCluster((state, namespace) => state.streams.append(fullName({ namespace }, name), events, options)),
    })
  }

  /**
   * Connects to the cluster and applies the settings, if any. Returns undefined once that is done. After a failure, the
   * next call retries.
   */
  private prepare(
    { prepared }: SharedStream,
    { name, settings }: StreamSpec,
    settingsKey: string,
  ): Promise<void> | undefined {
    let state = prepared.get(settingsKey)
    if (state === undefined) {
      state = this.at(async (backend) =>
        Object.keys(settings).length === 0 ? undefined : setStream(backend, name, settings),
      )
      prepared.set(settingsKey, state)
      state.then(
        () => prepared.set(settingsKey, true),
        () => prepared.delete(settingsKey),
      )
    }
    return state === true ? undefined : state
  }

  private backend(): Promise<StreamBackend> {
    const { adapter } = this.options
    return adapter === undefined ? this.reachCluster(clusterBackend) : this.adapterBackend(adapter)
  }

  private async adapterBackend(adapter: () => Promise<StreamAdapter>): Promise<AdapterBackend> {
    const namespace = await this.options.namespace()
    if (this.adapted !== undefined) return this.adapted
    const made = await adapter()
    if (this.ending.signal.aborted) throw closed()
    return (this.adapted ??= new AdapterBackend(made, namespace, this.options))
  }

  /** Runs a request on the backend, starting it synchronously if that is a cluster which has been reached. */
  private async at<T>(request: (backend: StreamBackend) => Promise<T>): Promise<T> {
    if (this.options.adapter !== undefined) return request(await this.backend())
    return this.inCluster((state, namespace) => request(clusterBackend(state, namespace)))
  }

  private async inCluster<T>(request: (state: ClusterState, namespace: string) => Promise<T>): Promise<T> {
    const { namespace, state } = this.options.known
    return namespace === undefined || state === undefined ? this.reachCluster(request) : request(state, namespace)
  }

  private async reachCluster<T>(request: (state: ClusterState, namespace: string) => T | Promise<T>): Promise<T> {
    return request(await this.options.state(), await this.options.namespace())
  }
}

function givenSettings({ settings }: StreamSpec): StreamSpec['settings'] | undefined {
  return (settings.partitions ?? settings.retainBytes ?? settings.retainMs) === undefined ? undefined : settings
}

function closed(): NitroError {
  return new NitroError('Closed', 'the app was closed')
}
