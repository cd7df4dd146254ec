/**
 * Applies `retainBytes` and the default `retainMs` to one stream of an adapter. A broker knows nothing of our groups, so its
 * own limits would drop events that they have not handled. Every app that appends or consumes does this now and
 * then. They need no election, because dropping the same events twice is harmless.
 */
import { messageOf, untraced } from '../../../../../base/index.ts'
import { atMost } from '../../../../waiting/index.ts'
import type { StoredStream } from '../adapter.ts'
import type { StreamPorts } from '../backend.ts'
import { originOf } from '../derived-names.ts'
import { lowestOf } from './checkpoint.ts'
import { hasInheritedSize, inheritSizeLimit } from './dead-limits.ts'
import { isAgeTakenOver } from './default-age.ts'
import { delayedName } from './delays.ts'
import { endOfExcess } from './excess.ts'
import { groupNames, groupState, loadCheckpoints } from './group-values.ts'
import { defaultSettings, numberOf } from './logs.ts'
import type { Logs } from './logs.ts'
import { measured, retainedFrom, segmentShare } from './segments.ts'
import type { Sizes } from './segments.ts'
import { SharedValue } from './shared-value.ts'

const applyEveryMs = 5_000
const warnEveryMs = 600_000
/** How long an app that closes waits for a pass, so that short-lived producers do their part too. */
const finishMs = 2_000
/** About what a broker stores for an event beside its value. */
const overheadBytes = 128

export interface RetentionPorts extends Pick<StreamPorts, 'clock' | 'scheduler' | 'logger'> {
  readonly logs: Logs
}

export class Retention {
  private readonly name: string
  private readonly ports: RetentionPorts
  private isClosed = false
  private pass: Promise<void> | undefined
  /** As the last pass has seen it. */
  private stream: StoredStream | undefined
  /** When the last pass began, and what this app has appended since. */
  private appliedMs = -Infinity
  private appendedBytes = 0
  private warnedMs = -Infinity

  constructor(name: string, ports: RetentionPorts) {
    this.name = name
    this.ports = ports
  }

  noteAppend(value: Uint8Array): void {
    this.appendedBytes += value.length + overheadBytes
    this.applyIfDue()
  }

  /** Starts a pass in the background. One that fails is made up for by the next. */
  applyIfDue(): void {
    const nowMs = this.ports.clock.monotonicMs()
    if (this.pass !== undefined || (!this.hasGrown && nowMs - this.appliedMs < applyEveryMs)) return
    this.appliedMs = nowMs
    this.appendedBytes = 0
    this.pass = untraced(() => this.apply())
      .catch((error: unknown) => this.warnIfLarge(`its old events can't be dropped: ${messageOf(error)}`))
      .finally(() => {
        this.pass = undefined
        // A burst may have ended during this pass.
        if (this.hasGrown && !this.isClosed) this.applyIfDue()
      })
  }

  private get hasGrown(): boolean {
    return this.appendedBytes >= segmentShare * (this.stream?.retainBytes ?? Infinity)
  }

  async close(): Promise<void> {
    this.isClosed = true
    if (this.pass !== undefined) await atMost(this.ports.scheduler, finishMs, this.pass)
  }

  private async apply(): Promise<void> {
    const { logs } = this.ports
    const known = await logs.existing(this.name, undefined, Infinity)
    const describe = async (): Promise<StoredStream> => (this.stream = await logs.existing(this.name, numberOf(known)))
    const shared = new SharedValue<Sizes>(logs.adapter, known, 'sizes')
    const { value: stored, version } = await shared.load()
    const originName = originOf(this.name)?.stream
    const origin = originName === undefined ? undefined : await logs.describe(originName)
    if (origin !== undefined) await inheritSizeLimit(logs.adapter, await describe(), origin)
    let stream = await describe()
    let sizes = measured(stored, stream)
    const end = stream.next
    do {
      const from = await this.nextCut(stream, sizes)
      if (from <= stream.first) break
      await logs.adapter.trim(stream, from)
      stream = await describe()
      sizes = measured(sizes, stream)
      if (stream.first < from) break
    } while (isLarge(stream) && stream.first < end)
    await this.applyDefaultAge(stream)
    // This comes last, because a broker that is full refuses it.
    if (sizes.next !== stored?.next || sizes.first !== stored.first) await shared.save(sizes, version)
  }

  /** The sequence before which events can be dropped now. */
  private async nextCut(stream: StoredStream, sizes: Sizes): Promise<number> {
    const bySegments = retainedFrom(sizes, stream.retainBytes)
    // A burst between two passes is one segment, which only its events can divide.
    const mustRead = bySegments <= stream.first && isLarge(stream)
    const { from, group } = await this.neededFrom(stream, mustRead ? stream.next : bySegments, 'retainBytes')
    if (from <= stream.first && group !== undefined) {
      this.warnIfLarge(`the group ${group} has not handled its oldest events: let it catch up, or remove it`)
    }
    return mustRead && from > stream.first ? Math.min(from, await endOfExcess(this.ports.logs.adapter, stream)) : from
  }

  private async applyDefaultAge(stream: StoredStream): Promise<void> {
    const { clock, logs } = this.ports
    if (stream.count === 0 || !(await isAgeTakenOver(logs.adapter, stream))) return
    const { signal } = new AbortController()
    const sinceMs = clock.wallMs() - defaultSettings.retainMs
    const { events } = await logs.readOne(stream, stream.first, undefined, signal)
    if ((events[0]?.atMs ?? Infinity) >= sinceMs) return
    const { from } = await this.neededFrom(stream, stream.next, 'retainMs')
    if (from > stream.first)
      await logs.adapter.trim(stream, Math.min(from, await logs.firstAt(stream, sinceMs, signal)))
  }

  /** Lowers `from` to the oldest event that a limit spares for a group, by the rules of `execution/streams/retention.ts`. */
  private async neededFrom(
    stream: StoredStream,
    from: number,
    limit: 'retainBytes' | 'retainMs',
  ): Promise<{ from: number; group?: string }> {
    let needed: { from: number; group?: string } = { from }
    if (from <= stream.first) return needed
    const { logs } = this.ports
    const isSize = limit === 'retainBytes'
    const failed = originOf(this.name)?.group
    const isDefault =
      !isSize ||
      (failed === undefined
        ? stream.retainBytes === defaultSettings.retainBytes
        : await hasInheritedSize(logs.adapter, stream))
    const hasDelays = isSize && (await logs.describe(delayedName(this.name))) !== undefined
    const groups = (await groupNames(logs.adapter, stream).load()).value ?? []
    for (const group of new Set(failed === undefined ? groups : [failed, ...groups])) {
      const { value: state } = await groupState(logs.adapter, stream, group).load()
      // Dead letters wait until a group with the name of the failed one has consumed them.
      const isAwaited = isDefault && group === failed
      if (state === undefined && isAwaited) return { from: stream.first, group }
      if (state === undefined) continue
      const isRetained = hasDelays || (isSize && state.retainsBacklog === true)
      if (!isAwaited && !isRetained && !(isDefault && state.isProtected === true)) continue
      for (const checkpoint of await loadCheckpoints(logs.adapter, stream, group, state)) {
        const { next } = lowestOf(checkpoint)
        if (next < needed.from) needed = { from: next, group }
      }
    }
    return needed
  }

  private warnIfLarge(reason: string): void {
    const { stream } = this
    const nowMs = this.ports.clock.monotonicMs()
    if (stream === undefined || !isLarge(stream) || nowMs - this.warnedMs < warnEveryMs) return
    this.warnedMs = nowMs
    this.ports.logger.warn(
      { stream: this.name, bytes: stream.bytes, reason },
      'a stream has more than twice its retainBytes',
    )
  }
}

function isLarge({ bytes, retainBytes }: StoredStream): boolean {
  return bytes > 2 * retainBytes
}
