/**
 * Keeps storage for the consumers of a namespace. A full JetStream refuses every write, but a backlog shrinks only if
 * consumers can join their group and store offsets.
 *
 * The reserve consists of filler messages among the namespace's values. Producers write them before they append, and
 * consumers in the background.
 *
 * When a consumer's write is refused, it deletes some of them and tries again. A producer that was refused appends nothing
 * until the reserve is whole and there is room beyond it, so it does not take the storage that consumers have freed.
 */
import { isNitroError, untraced } from '../../../../base/index.ts'
import type { Clock, NitroError } from '../../../../base/index.ts'
import { accountOf, limitOf } from './account.ts'
import { isStorageFull, storageFull, withoutReserve } from './jetstream.ts'
import type { JetStream, StreamInfo } from './jetstream.ts'

const fillerBytes = 16 << 10
const fillersMin = 16
const fillersMax = 1024
/** Dead letters and due events leave so many fillers for offsets. */
const offsetFillers = 4
/** After a refusal, so many more must fit. The room of fewer may have been freed by another namespace's consumers. */
const probeFillers = 4
const writtenAtOnce = 16
/** The most that the reserve takes of an account's storage, and of a `max_bytes` of its stream. */
const limitShare = 1 / 8
const checkEveryMs = 5_000
const checkFullEveryMs = 1_000
const consumerCheckEveryMs = 60_000

export interface ReservePorts {
  readonly clock: Clock
  readonly jetStream: Pick<JetStream, 'api' | 'publish'>
  readonly stream: string
  /** The fillers' subjects are this, a dot and a number. */
  readonly subject: string
  readonly payloadBytesMax: () => Promise<number>
}

export class Reserve {
  private readonly ports: ReservePorts
  /** The number of fillers that this app's events call for. It only rises. */
  private wanted = 0
  private readBytesMax = 0
  private releasedMs = -Infinity
  private refusal: NitroError | undefined
  /** The error of the last check that JetStream has not answered. */
  private timeout: NitroError | undefined
  private checkedMs = -Infinity
  private checking: Promise<void> = Promise.resolve()
  /** The last check for which appends must wait. */
  private required: Promise<void> = Promise.resolve()
  private releasing: Promise<boolean> | undefined

  constructor(ports: ReservePorts) {
    this.ports = ports
  }

  /** Makes a producer's write, which must leave the reserve whole. Throws `NoSpace`. */
  async sparing<T>(bytes: number, write: () => Promise<T>): Promise<T> {
    this.checkIfDue(bytes, this.refusal === undefined ? checkEveryMs : checkFullEveryMs)
    const earlier = this.timeout
    await this.required
    if (this.refusal !== undefined) throw this.refusal
    // The append learns the reason before its deadline. Its next attempt does not wait for a check.
    if (this.timeout !== undefined && this.timeout !== earlier) throw this.timeout
    try {
      return await write()
    } catch (error) {
      if (isStorageFull(error)) {
        this.refusal = error
        // A smaller event may still fit.
        this.checkedMs = -Infinity
      }
      throw error
    }
  }

  /** Makes a consumer's write, and frees as much of the reserve as that takes. */
  async using<T>(kind: 'value' | 'event', write: () => Promise<T>): Promise<T> {
    for (let count = 1, hasMore = true; ; count *= 2) {
      try {
        const result = await write()
        if (this.ports.clock.monotonicMs() - this.releasedMs >= consumerCheckEveryMs)
          this.checkIfDue(this.readBytesMax, consumerCheckEveryMs)
        return result
      } catch (error) {
        if (!isStorageFull(error)) throw error
        if (!hasMore || count > fillersMax) throw kind === 'value' ? withoutReserve(error) : error
        this.releasedMs = this.ports.clock.monotonicMs()
        this.releasing ??= this.release(count, kind === 'event' ? offsetFillers : 0)
          .catch(() => false)
          .finally(() => (this.releasing = undefined))
        hasMore = await this.releasing
      }
    }
  }

  /** Tells a consumer's reserve how large the events of other apps are. */
  noteRead(bytes: number): void {
    this.readBytesMax = Math.max(this.readBytesMax, bytes)
  }

  private checkIfDue(bytes: number, everyMs: number): void {
    // A server takes the message that passes its limit, so the reserve must be larger than any event.
    const wanted = Math.min(fillersMax, fillersMin + 2 ** Math.ceil(Math.log2(Math.max(1, bytes / fillerBytes))))
    const [hasGrown, isFull] = [wanted > this.wanted, this.refusal !== undefined]
    const ageMs = this.ports.clock.monotonicMs() - this.checkedMs
    if (!hasGrown && ageMs < everyMs) return
    this.wanted = Math.max(this.wanted, wanted)
    this.checkedMs = Infinity
    this.checking = untraced(() => this.checking.then(() => this.check()))
    if (hasGrown || isFull) this.required = this.checking
  }

  private async check(): Promise<void> {
    const before = this.refusal
    try {
      await this.fill(before === undefined ? 0 : probeFillers)
      if (this.refusal === before) this.refusal = undefined
    } catch (error) {
      if (isNitroError(error, 'Timeout')) this.timeout = error
      // Appends go on without a reserve if the values have no leader, or if this user may not write them.
      if (isStorageFull(error)) this.refusal = error
      else if (!isNitroError(error) || !error.retryable || error.code === 'NoSpace') this.refusal = undefined
    }
    this.checkedMs = this.ports.clock.monotonicMs()
  }

  /** Writes the missing fillers, and `extra` more, which it deletes again. */
  private async fill(extra: number): Promise<void> {
    const { jetStream, stream } = this.ports
    const { config, state } = await this.info()
    // An operator has changed the stream so that fillers could displace offsets.
    if (config.discard !== 'new' || config.max_msgs > 0) return
    const account = await accountOf(jetStream, config.num_replicas)
    // Full servers could not delete replicated fillers.
    if (config.num_replicas > 1 && account.bytesMax === Infinity) return
    const allowed = Math.floor((limitShare * Math.min(account.bytesMax, limitOf(config.max_bytes))) / fillerBytes)
    const present = new Set(Object.keys(state.subjects ?? {}))
    const whole = Math.max(present.size, Math.min(this.wanted, allowed))
    const missing = whole + Math.min(extra, allowed) - present.size
    if (missing === 0) return
    if (missing * fillerBytes > account.freeBytes)
      throw storageFull(`the NATS account of ${stream} has only the storage left that consumers need`)
    try {
      await this.write(missing, present)
    } finally {
      if (extra > 0) await this.keep(whole)
    }
  }

  /** Takes the lowest free numbers, so that producers who fill at the same time write the same fillers. */
  private async write(count: number, present: ReadonlySet<string>): Promise<void> {
    const { jetStream, subject, payloadBytesMax } = this.ports
    const filler = { data: new Uint8Array(Math.min(fillerBytes, await payloadBytesMax())), headers: [] }
    const subjects = Array.from({ length: count + present.size }, (_, at) => `${subject}.${at}`)
      .filter((one) => !present.has(one))
      .slice(0, count)
    while (subjects.length > 0) {
      const writes = subjects.splice(0, writtenAtOnce).map((one) => jetStream.publish(one, filler))
      for (const result of await Promise.allSettled(writes)) if (result.status === 'rejected') throw result.reason
    }
  }

  /** Returns false if no more than `spared` fillers were left. */
  private async release(count: number, spared: number): Promise<boolean> {
    const present = Object.keys((await this.info()).state.subjects ?? {}).length
    if (present > spared) await this.keep(Math.max(spared, present - count))
    return present > spared
  }

  private info(): Promise<StreamInfo> {
    const { jetStream, stream, subject } = this.ports
    return jetStream.api(`STREAM.INFO.${stream}`, { subjects_filter: `${subject}.*` })
  }

  private async keep(count: number): Promise<void> {
    const { jetStream, stream, subject } = this.ports
    await jetStream.api(`STREAM.PURGE.${stream}`, { filter: `${subject}.*`, keep: count })
  }
}
