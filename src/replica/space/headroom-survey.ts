/**
 * Tells bounded caches how much disk and memory a quorum has left. A member asks its peers only when a cache asks it, or a stream
 * grows beyond its limit, so other clusters send nothing.
 *
 * Growth goes on while a quorum has room, so the answer leaves out the fullest voters as far as the others are a quorum.
 */
import { Fields, NitroError, decodeValue, encodeValue, equalBytes } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { okResult, okStatus } from '../../../execution/codec.ts'
import type { Machine } from '../../../execution/index.ts'
import { type Headroom, type Headrooms, encodeHeadrooms, headroomQuestion, spareMax } from '../../api/codec.ts'
import { type CommandOwner, frameKinds } from '../../wire/index.ts'
import type { Query } from '../commands/hooks.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { FrameHandlers, MemberPart } from '../part/member-part.ts'
import { EarlyCompaction } from './early-compaction.ts'
import type { Resource } from './levels.ts'
import type { MemberSpace } from './member-space.ts'

export interface HeadroomSurveyOptions extends Pick<
  MemberContext,
  'addressBook' | 'memberStatus' | 'peers' | 'ports' | 'quorumOf' | 'submit'
> {
  readonly space: Pick<MemberSpace, 'spareBytes'>
}

/** Negative by as much as a member lacks. */
type Spare = Readonly<Record<Resource, number>>

const unknownSpare: Spare = { disk: spareMax, memory: spareMax }
/** Many caches may ask at once. */
const pauseMs = 10
/** Caches ask twice a second. After a longer silence, the first of them waits for new answers of the peers. */
const outdatedMs = 2_000
const waitMsMax = 250
/** Long enough for a peer that pauses to collect its garbage. */
const answerTtlMs = 10_000
/** The most memory that compaction frees for a byte of history. The rest of the estimate is slack in the index. */
const memoryPerHistoryByte = 4

export class HeadroomSurvey implements MemberPart {
  readonly frames: FrameHandlers = { [frameKinds.headroom]: (from, payload) => this.message(from, payload) }
  private readonly options: HeadroomSurveyOptions
  private readonly table: PeerTable<{ readonly spare: Spare; readonly atMs: number }>
  private readonly compaction: EarlyCompaction
  private askedMs = -Infinity
  private round: { readonly missing: Set<number>; readonly waiting: (() => void)[]; readonly timer: Timer } | undefined

  constructor(options: HeadroomSurveyOptions) {
    this.options = options
    this.table = new PeerTable(options.peers, frameKinds.headroom)
    this.compaction = new EarlyCompaction(options)
  }

  /** The machine answers first, and so checks the caller's permission. */
  interceptAnswer({ method, args }: Query, owner: CommandOwner): CommandOwner {
    if (method !== 'usage' || !equalBytes(args, headroomQuestion)) return owner
    const completed = (tag: number, result: Uint8Array): void => {
      if (result[0] !== okStatus) return owner.completed(tag, result)
      this.ask()
      if (this.round === undefined) this.answer(owner, tag)
      else this.round.waiting.push(() => this.answer(owner, tag))
    }
    return {
      completed,
      failed: (tag, error) => owner.failed(tag, error),
      whenRoom: (run) => owner.whenRoom?.(run),
      get isFull() {
        return owner.isFull === true
      },
    }
  }

  /** By the peers' last answers, and asks them for new ones. */
  estimate(machine: Machine): Headrooms {
    this.ask()
    const { disk, memory } = this.ofQuorum(machine)
    return { disk: withoutLack(disk), memory: withoutLack(memory) }
  }

  linkChanged(peer: number): void {
    this.table.forget(peer)
  }

  halt(): void {
    this.endRound()
  }

  private get voters(): readonly number[] {
    return this.options.addressBook.configuration.confState.voters
  }

  private ask(): void {
    const { memberStatus, ports } = this.options
    const silentMs = ports.clock.monotonicMs() - this.askedMs
    if (silentMs < pauseMs) return
    this.askedMs = ports.clock.monotonicMs()
    const asked = this.voters.filter((id) => id !== memberStatus.selfId && this.table.send(id, encodeValue({})))
    if (silentMs < outdatedMs || asked.length === 0) return
    this.round ??= {
      missing: new Set(asked),
      waiting: [],
      timer: ports.scheduler.after(waitMsMax, () => this.endRound()),
    }
  }

  private endRound(): void {
    const { round } = this
    this.round = undefined
    round?.timer.cancel()
    for (const answer of round?.waiting ?? []) answer()
  }

  /** A question is an empty map. Throws `MalformedFrame`. */
  private message(from: number, payload: Uint8Array): 'unchanged' {
    const fields = new Fields(decodeValue(payload), "a member's headroom")
    if (fields.has('disk')) {
      const spare = { disk: whole(fields.number('disk')), memory: whole(fields.number('memory')) }
      this.table.receive(from, { spare, atMs: this.options.ports.clock.monotonicMs() })
      if (this.round?.missing.delete(from) === true && this.round.missing.size === 0) this.endRound()
    } else if (!this.options.memberStatus.halted) this.table.send(from, encodeValue(this.ownSpare()))
    return 'unchanged'
  }

  private answer(owner: CommandOwner, tag: number): void {
    const { halted, machine } = this.options.memberStatus
    if (halted || machine === undefined)
      return owner.failed(tag, new NitroError('Unavailable', 'this member has no state now', { executed: 'no' }))
    const { disk, memory } = this.ofQuorum(machine)
    this.compaction.review(machine, { disk, memory })
    owner.completed(tag, okResult(encodeHeadrooms({ disk: withoutLack(disk), memory: withoutLack(memory) })))
  }

  /** All members have the same state, so only their spare room differs. */
  private ofQuorum({ space }: Machine): Headrooms {
    const { footprint, bytes, historyBytes } = space
    const history = Math.floor(Math.min(footprint.history, memoryPerHistoryByte * historyBytes))
    const headroomsAt = ({ disk, memory }: Spare): Headrooms => ({
      disk: { live: bytes, history: historyBytes, spare: disk },
      memory: { live: Math.ceil(footprint.total) - history, history, spare: memory },
    })
    const spareShare = (spare: Spare): number => Math.min(...Object.values(headroomsAt(spare)).map(spareShareOf))
    const quorumSize = this.options.quorumOf(this.voters.length)
    const quorum = this.voters
      .flatMap((id) => this.spareOf(id) ?? [])
      .sort((a, b) => spareShare(b) - spareShare(a))
      .slice(0, quorumSize)
    // The voters that are out of reach may go on with plenty of room.
    if (quorum.length < quorumSize) return headroomsAt(unknownSpare)
    const least = (resource: Resource): number => Math.min(spareMax, ...quorum.map((spare) => spare[resource]))
    return headroomsAt({ disk: least('disk'), memory: least('memory') })
  }

  /** Undefined for a voter that is down. One that is up and has not said is taken to have room. */
  private spareOf(id: number): Spare | undefined {
    const { memberStatus, peers, ports } = this.options
    if (id === memberStatus.selfId) return this.ownSpare()
    if (!peers.linked(id)) return undefined
    const answer = this.table.received.get(id)
    return answer !== undefined && ports.clock.monotonicMs() - answer.atMs < answerTtlMs ? answer.spare : unknownSpare
  }

  private ownSpare(): Spare {
    const { disk, memory } = this.options.space.spareBytes()
    return { disk: whole(disk), memory: whole(memory) }
  }
}

function whole(bytes: number): number {
  return Math.floor(Math.max(-spareMax, Math.min(bytes, spareMax))) || 0
}

function withoutLack(headroom: Headroom): Headroom {
  return { ...headroom, spare: Math.max(0, headroom.spare) }
}

function spareShareOf(headroom: Headroom): number {
  const { live, history, spare } = withoutLack(headroom)
  return spare / (live + history + spare + 1)
}
