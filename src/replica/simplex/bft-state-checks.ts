/**
 * Combines the two sides of verified state transfer in a BFT cluster: finding a correct state for this member
 * (`state-search.ts`), and keeping a checkpoint for its peers (`checkpoints.ts`).
 */
import { fromLatin1 } from '../../../base/index.ts'
import type { Base, FinalBlock, MemberId } from '../../../consensus/simplex/index.ts'
import type { RaftOptions } from '../raft/raft-ordering.ts'
import { makeBatch, viewsAllowed } from './batches.ts'
import type { Batch, Batches } from './batches.ts'
import type { VoterSet } from './voter-set.ts'
import { Checkpoints } from './checkpoints.ts'
import { marksEveryMs } from './checkpoint-marks.ts'
import { readStateFrame } from './state-frames.ts'
import { StateSearch } from './state-search.ts'

/** The parts of the BFT ordering that state transfer uses. */
export interface OrderingParts {
  readonly batches: Batches
  /** The present view. */
  readonly term: () => number
  readonly voterSet: VoterSet
  /** The last final block whose ancestors are all here. */
  readonly tip: () => Pick<Base, 'hash' | 'nextIndex'> | undefined
  readonly neededFrom: () => number
  readonly submit: (batch: Batch) => void
  /** Sends a frame about states; 0 stands for all others. */
  readonly tell: (to: MemberId, frame: Uint8Array) => void
}

const digestBytesPerMs = 1_000

export class BftStateChecks extends StateSearch {
  private readonly checkpoints: Checkpoints
  private readonly everyMs: number

  constructor({ events, data, peers, ports, sizes, memberStatus, viewHere }: RaftOptions, order: OrderingParts) {
    const { batches, voterSet, neededFrom, submit, tell, term, tip } = order
    super({
      ports,
      canVouch: (members, index) => voterSet.canVouch(members, index),
      connected: (id) => peers.connected(id),
      broadcast: (frame) => tell(0, frame),
      found: () => events.stateFound(),
      viewAt: (index) => this.checkpoints.viewAt(index),
    })
    this.everyMs = sizes.marksEveryMs ?? marksEveryMs
    this.checkpoints = new Checkpoints({
      ports,
      neededFrom,
      viewHere,
      everyMs: this.everyMs,
      send: (to, frame) => {
        events.peerFetches(to, Math.max(this.checkpoints.neededFrom, data.log.firstIndex() - 1))
        tell(to, frame)
      },
      end: () => {
        const end = tip()
        const index = memberStatus.machine?.appliedIndex
        return end === undefined || end.nextIndex - 1 !== index ? undefined : { index, salt: fromLatin1(end.hash) }
      },
      propose: () => {
        if (!batches.lacksMark) return
        submit(makeBatch(undefined, term() + viewsAllowed, ports.random.u32(), data.raftId, ports.crypto))
      },
      damaged: (error) => {
        // Otherwise the state is being replaced already.
        if (memberStatus.machine !== undefined) events.damageFound(error)
      },
    })
  }

  /** Entries after this index must not be compacted. */
  get neededFrom(): number {
    return this.checkpoints.neededFrom
  }

  delaysFor(stateBytes: number): { readonly betweenMs: number; readonly prepareMs: number } {
    return { betweenMs: this.everyMs, prepareMs: stateBytes / digestBytesPerMs }
  }

  /** An entry that is about to be applied is a mark. */
  marked(index: number, { hash }: FinalBlock): void {
    this.checkpoints.expect({ index, salt: fromLatin1(hash) })
  }

  /** The entry at this index was applied, and nothing after it. */
  applied(index: number): void {
    this.checkpoints.applied(index)
  }

  /** Releases the checkpoint after this member's state was replaced. */
  stateReplaced(): void {
    this.checkpoints.release()
  }

  /** Takes a frame about states. Throws `MalformedFrame`. */
  receive(from: MemberId, payload: Uint8Array): void {
    const frame = readStateFrame(payload)
    if ('sum' in frame) this.answered(from, frame)
    else this.checkpoints.handleRequest(from, frame)
  }

  /** Called once a tick. */
  tick(): void {
    this.checkpoints.tick()
  }

  /** Resolves when no state is being read. */
  async idle(): Promise<void> {
    this.stop()
    await this.checkpoints.stop()
  }
}
