/**
 * The client of the runners' `logs` and `stats` endpoints: queries all runners for a service's output or resource
 * usage, and merges the results.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { Store } from '../../api/index.ts'
import type { App, CallOptions } from '../service/index.ts'
import { pause } from '../../waiting/index.ts'
import { valueOf } from './deploy/reading.ts'
import { runnerService } from './state/queries.ts'
import type { InstanceStats, LogLine, LogsQuery } from './state/queries.ts'
import { hostsPrefix } from './state/keys.ts'
import type { ServiceId } from './state/model.ts'
import { readHost } from './state/values.ts'

export interface RunnerClient {
  /** An app of the namespace `nitro`. */
  readonly app: Pick<App, 'call' | 'callMany'>
  readonly store: Pick<Store, 'range'>
  /** The timeout per runner: for its stats, and for each batch of existing log lines. */
  readonly timeoutMs: number
  /** Extra call headers, such as `authorization`. */
  readonly headers?: CallOptions['headers']
}

export type OfHost<T> = T & { readonly host: string }

/** A runner that gave no answer. */
export interface RunnerFailure {
  readonly host: string
  readonly error: unknown
}

/** The interval between checks for runners that are new or have returned. */
const retryMs = 1_000

/** Runner addresses by host name. A dead runner's address remains until its lease expires. */
type Addresses = Map<string, string>

async function readAddresses({ store }: RunnerClient, into: Addresses, signal?: AbortSignal): Promise<void> {
  const { entries } = await store.range({ prefix: hostsPrefix, consistency: 'committed', signal })
  into.clear()
  for (const entry of entries) {
    const host = valueOf(readHost, entry)
    if (host !== undefined) into.set(entry.keyText().slice(hostsPrefix.length), host.address)
  }
}

/**
 * Selects a host's runner from the registry, which names the certificate to expect. A runner that was refused its host
 * name also has a registry entry, but no host key.
 */
function to(host: string, addresses: Addresses, { headers }: RunnerClient): CallOptions {
  return { headers, where: ({ address }) => address === addresses.get(host) }
}

/** Throws only if the runners can't be listed. */
export async function fetchStats(
  client: RunnerClient,
  { namespace, name }: ServiceId,
): Promise<{ readonly stats: readonly OfHost<InstanceStats>[]; readonly silent: readonly RunnerFailure[] }> {
  const stats: OfHost<InstanceStats>[] = []
  const silent: RunnerFailure[] = []
  const addresses: Addresses = new Map()
  const ask = async (host: string): Promise<void> => {
    try {
      const options = { ...to(host, addresses, client), timeoutMs: client.timeoutMs, idempotent: true }
      const answer = await client.app.call<readonly InstanceStats[]>(
        runnerService,
        'stats',
        { namespace, name },
        options,
      )
      stats.push(...answer.map((one) => ({ ...one, host })))
    } catch (error) {
      silent.push({ host, error })
    }
  }
  await readAddresses(client, addresses)
  await Promise.all([...addresses.keys()].map(ask))
  return { stats, silent }
}

export interface LogsClient extends RunnerClient {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly scheduler: Scheduler
  readonly signal: AbortSignal
  /** Receives a batch of lines. The next batch is delivered after it resolves. */
  readonly take: (lines: readonly OfHost<LogLine>[]) => Promise<void>
  /** Called once each time that a runner stops answering. */
  readonly silent: (silence: RunnerFailure) => void
}

/**
 * Passes the existing lines to `take`, merged by time. With `follow`, continues with new lines until the signal aborts,
 * and fetches the missed lines when a runner returns. Resolves with the number of runners queried. Throws if the caller
 * may not read the logs.
 */
export async function fetchLogs(client: LogsClient, question: LogsQuery): Promise<number> {
  const stop = new AbortController()
  const signal = AbortSignal.any([client.signal, stop.signal])
  const feeds = new Map<string, Feed>()
  const addresses: Addresses = new Map()
  const added = (): readonly Feed[] =>
    [...addresses.keys()].flatMap((host) => {
      if (feeds.has(host)) return []
      const feed = new Feed(host, to(host, addresses, client), { ...client, signal }, question)
      feeds.set(host, feed)
      return feed
    })
  try {
    await readAddresses(client, addresses, signal)
    const first = added()
    await merge(first, client.take)
    const follow = (feed: Feed): void => void feed.follow().catch((error: unknown) => stop.abort(error))
    if (question.follow) first.forEach(follow)
    while (question.follow && !signal.aborted) {
      await pause(client.scheduler, retryMs, signal)
      // Runners keep working while the cluster is unavailable, so keep reading from them.
      await readAddresses(client, addresses, signal).catch(() => undefined)
      added().forEach(follow)
    }
    stop.signal.throwIfAborted()
    return feeds.size
  } finally {
    stop.abort()
  }
}

async function merge(feeds: readonly Feed[], take: LogsClient['take']): Promise<void> {
  let heads = await Promise.all(feeds.map(async (feed) => ({ feed, lines: await feed.next() })))
  for (;;) {
    heads = heads.filter(({ lines }) => lines.length > 0)
    if (heads.length === 0) return
    // Each runner sends its lines in time order, so no later batch can contain a line older than `safeAt`.
    const safeAt = Math.min(...heads.map(({ lines }) => lines.at(-1)?.at ?? 0))
    await take(
      heads.flatMap(({ lines }) => lines.filter(({ at }) => at <= safeAt)).sort((one, other) => one.at - other.at),
    )
    heads = await Promise.all(
      heads.map(async ({ feed, lines }) => {
        const left = lines.filter(({ at }) => at > safeAt)
        return { feed, lines: left.length > 0 ? left : await feed.next() }
      }),
    )
  }
}

/** The log stream of one runner, resumed with a new call after each failure. */
class Feed {
  private readonly host: string
  private readonly options: CallOptions
  private readonly client: LogsClient
  private readonly beganAt: number
  /** The query for the next call. */
  private question: LogsQuery
  private call: { readonly answers: AsyncIterator<readonly LogLine[]>; readonly stop: AbortController } | undefined
  /**
   * Per instance: how many lines with the timestamp `question.since` were delivered, and how many of them the current
   * call has yet to repeat.
   */
  private given = new Map<number, number>()
  private repeated = new Map<number, number>()
  private hasLines = false
  /** Whether the current call has delivered all lines that existed when it began, and whether any call has. */
  private isCaughtUp = false
  private wasCaughtUp = false
  private isSilent = false

  constructor(host: string, options: CallOptions, client: LogsClient, question: LogsQuery) {
    this.host = host
    this.options = options
    this.client = client
    this.question = question
    this.beganAt = client.clock.wallMs()
  }

  async follow(): Promise<void> {
    const { scheduler, signal, take } = this.client
    while (!signal.aborted) {
      const lines = await this.next()
      if (lines.length > 0) await take(lines)
      else if (this.call === undefined) await pause(scheduler, retryMs, signal)
    }
  }

  /** Returns the next batch; empty at the end of the existing lines, or if the runner does not answer. */
  async next(): Promise<readonly OfHost<LogLine>[]> {
    const { host, client } = this
    try {
      const { done, value } = await this.answer()
      if (done === true) this.call = undefined
      this.isSilent = false
      if (done !== true && value.length > 0) {
        const lines = value.filter((line) => this.isNew(line)).map((line) => ({ ...line, host }))
        return lines.length > 0 ? lines : await this.next()
      }
      if (done !== true) this.caughtUp()
    } catch (error) {
      if (client.signal.aborted) return []
      if (isNitroError(error) && ['PermissionDenied', 'UserEmpty', 'InvalidAuthToken'].includes(error.code)) throw error
      this.call = undefined
      if (!this.isSilent) client.silent({ host, error })
      this.isSilent = true
    }
    return []
  }

  private async answer(): Promise<IteratorResult<readonly LogLine[], unknown>> {
    const { app, scheduler, timeoutMs, signal } = this.client
    if (this.call === undefined) {
      const stop = new AbortController()
      const options = { ...this.options, signal: AbortSignal.any([signal, stop.signal]) }
      const answers = app.callMany<readonly LogLine[]>(runnerService, 'logs', this.question, options)
      this.call = { answers: answers[Symbol.asyncIterator](), stop }
      this.repeated = new Map(this.given)
      this.isCaughtUp = false
    }
    const { answers, stop } = this.call
    const late = (): void => stop.abort(new Error(`no answer within ${timeoutMs} ms`))
    const timer = this.isCaughtUp ? undefined : scheduler.after(timeoutMs, late)
    return answers.next().finally(() => timer?.cancel())
  }

  private isNew({ at, instance }: LogLine): boolean {
    if (!this.hasLines || at > (this.question.since ?? 0)) this.resumeAt(at)
    const left = this.repeated.get(instance) ?? 0
    if (left > 0) this.repeated.set(instance, left - 1)
    else if (at === this.question.since) this.given.set(instance, (this.given.get(instance) ?? 0) + 1)
    return left === 0
  }

  /**
   * Moves past the last line's timestamp. `tail` may have omitted lines with that timestamp, and a later call must not
   * deliver them.
   */
  private caughtUp(): void {
    const { since = 0 } = this.question
    if (!this.wasCaughtUp) this.resumeAt(this.hasLines ? since + 1 : Math.max(since, Math.floor(this.beganAt)))
    this.isCaughtUp = true
    this.wasCaughtUp = true
  }

  private resumeAt(since: number): void {
    this.question = { ...this.question, since, tail: Number.MAX_SAFE_INTEGER }
    this.given = new Map()
    this.repeated = new Map()
    this.hasLines = true
  }
}
