/**
 * Selects the peer from which a BFT member fetches a state, and verifies the state received. A member needs one if its
 * own is damaged, or its peers have compacted the entries that it lacks.
 *
 * It asks all peers for their state digests. A digest reported by f + 1 members is correct, since one of them is
 * honest. It then requests the state, first from the peer that announced the smallest size. No peer may send more than
 * it announced, so Byzantine members can't keep it busy for long.
 */
import { NitroError, equalBytes, isNitroError, latin1, messageOf } from '../../../base/index.ts'
import type { KvView, Logger } from '../../../base/index.ts'
import type { MemberId } from '../../../consensus/simplex/index.ts'
import type { StateChecks, StateView } from '../data/state-checks.ts'
import { digestOf } from './state-digest.ts'
import type { DigestPorts } from './state-digest.ts'
import { encodeDigestRequest } from './state-frames.ts'
import type { DigestResponse } from './state-frames.ts'

export interface StateSearchOptions {
  readonly ports: DigestPorts & { readonly logger: Logger }
  /** Whether these members are enough to vouch for the state at an index. */
  readonly canVouch: (members: readonly MemberId[], index: number) => boolean
  readonly connected: (id: MemberId) => boolean
  /** Sends a frame to all others. */
  readonly broadcast: (frame: Uint8Array) => void
  /** Called when the correct digest of a state at or above this index is known. */
  readonly found: (minIndex: number) => void
  readonly viewAt: (index: number) => StateView
}

interface RequestedState {
  readonly answer: DigestResponse
  /** How often the member was asked. */
  readonly times: number
}

/** After so long without agreement another mark is needed. */
const unclearMs = 5_000
/** The timeout of a first transfer is this plus a second per megabyte. */
const patienceMs = 30_000
const bytesPerMs = 1_000
/** Error codes for which the sender is to blame. */
const senderFaultCodes = ['SnapshotInvalid', 'StateDamaged', 'UnsupportedFormat', 'MalformedFrame']

export class StateSearch implements Omit<StateChecks, 'neededFrom' | 'delaysFor'> {
  private readonly options: StateSearchOptions
  private readonly answers = new Map<MemberId, DigestResponse>()
  private readonly requested = new Map<MemberId, RequestedState>()
  /** The peers that have sent an invalid state. */
  private readonly faultyPeers = new Set<MemberId>()
  /** The wanted index and the start of the search, while no digest is confirmed. */
  private search: { readonly minIndex: number; readonly sinceMs: number } | undefined
  private isOver = false

  constructor(options: StateSearchOptions) {
    this.options = options
  }

  choose(minIndex: number): { readonly to: MemberId; readonly index: number } | undefined {
    const { ports, broadcast: tellAll } = this.options
    const nowMs = ports.clock.monotonicMs()
    const [best] = this.senders(minIndex)
    const sinceMs = this.search?.sinceMs ?? nowMs
    this.search = best === undefined ? { minIndex, sinceMs } : undefined
    // The request is sent even if a peer is already chosen, because it makes peers retain their checkpoints.
    const answered = this.answersFrom(minIndex).map(([id]) => id)
    const isUnclear = nowMs - sinceMs > unclearMs && this.options.canVouch(answered, minIndex)
    tellAll(encodeDigestRequest({ minIndex, isUnclear }))
    if (best === undefined) return undefined
    const [to, answer] = best
    this.requested.set(to, { answer, times: this.timesOf(to) + 1 })
    return { to, index: answer.index }
  }

  private timesOf(member: MemberId): number {
    return this.requested.get(member)?.times ?? 0
  }

  private answersFrom(minIndex: number): readonly (readonly [MemberId, DigestResponse])[] {
    return [...this.answers].filter(([, { index }]) => index >= minIndex)
  }

  /** Returns the peers whose digest is confirmed by enough members, best candidate first. */
  private senders(minIndex: number): readonly (readonly [MemberId, DigestResponse])[] {
    const answers = this.answersFrom(minIndex)
    const { connected, canVouch: isTrue } = this.options
    const isRight = (answer: DigestResponse): boolean => {
      const same = answers.filter(([, other]) => isSame(answer, other))
      return isTrue(
        same.map(([id]) => id),
        answer.index,
      )
    }
    return answers
      .filter(([id, answer]) => !this.faultyPeers.has(id) && connected(id) && isRight(answer))
      .sort(([a, one], [b, other]) => this.timesOf(a) - this.timesOf(b) || one.bytes - other.bytes)
  }

  answered(from: MemberId, answer: DigestResponse): void {
    this.answers.set(from, answer)
    const { search } = this
    if (search !== undefined && this.senders(search.minIndex).length > 0) this.options.found(search.minIndex)
  }

  expectedFrom(from: MemberId): { readonly bytes: number; readonly patienceMs: number } | undefined {
    const requested = this.requested.get(from)
    if (requested === undefined) return undefined
    const { answer, times } = requested
    // The timeout doubles with each attempt, in case the network is slow.
    return { bytes: answer.bytes, patienceMs: (patienceMs + answer.bytes / bytesPerMs) * 2 ** (times - 1) }
  }

  stillReceiving(from: MemberId): void {
    const minIndex = this.requested.get(from)?.answer.index
    if (minIndex !== undefined) this.options.broadcast(encodeDigestRequest({ minIndex, isUnclear: false }))
  }

  async check(from: MemberId, state: KvView): Promise<void> {
    const answer = this.requested.get(from)?.answer
    const digest = answer && (await digestOf(state, answer.salt, this.options.ports, () => this.isOver))
    if (answer === undefined || digest === undefined || !equalBytes(digest.sum, answer.sum))
      throw new NitroError('SnapshotInvalid', 'the state is not the one that other members have')
  }

  failed(from: MemberId, error: unknown): void {
    if (!isNitroError(error) || !senderFaultCodes.includes(error.code)) return
    this.options.ports.logger.warn({ from, reason: messageOf(error) }, 'a member has sent a false state')
    this.faultyPeers.add(from)
    // More than f members can't be Byzantine, so the fault must be elsewhere.
    if (this.options.canVouch([...this.faultyPeers], this.requested.get(from)?.answer.index ?? Infinity))
      this.faultyPeers.clear()
  }

  viewAt(index: number): StateView {
    return this.options.viewAt(index)
  }

  stop(): void {
    this.isOver = true
  }
}

function isSame(one: DigestResponse, other: DigestResponse): boolean {
  return one.index === other.index && latin1(one.salt) === latin1(other.salt) && equalBytes(one.sum, other.sum)
}
