/** Dispatches incoming BFT frames to the components that handle them, and bans peers that send invalid signatures. */
import { NitroError } from '../../../base/index.ts'
import { epochOf } from '../../../consensus/simplex/index.ts'
import type { Message, Simplex } from '../../../consensus/simplex/index.ts'
import { isBadBytes } from './batches.ts'
import type { Batches } from './batches.ts'
import type { Course } from './course.ts'
import type { Electorate } from './electorate.ts'
import type { Evidence } from './evidence.ts'
import type { Jump } from './jump.ts'
import { isOfStates, readPost } from './post.ts'
import type { Questions } from './questions.ts'
import type { Reads } from './reads.ts'
import type { Signatures } from './signatures.ts'
import type { States } from './states.ts'

export interface InboxOptions {
  readonly delayMs: number
  readonly nowMs: () => number
  readonly course: Course
  readonly electorate: Electorate
  readonly signatures: Signatures
  readonly batches: Batches
  readonly questions: Questions
  readonly reads: Reads
  readonly jump: Jump
  readonly lies: Evidence
  readonly states: States
  readonly cutOff: (member: number) => void
}

export class Inbox {
  private readonly options: InboxOptions

  constructor(options: InboxOptions) {
    this.options = options
  }

  /** Takes a frame. Throws `MalformedFrame`. */
  take(from: number, payload: Uint8Array): void {
    const { batches, course, electorate, jump, lies } = this.options
    const { nowMs, questions, reads, states } = this.options
    const { core } = course
    // A new member that has no state yet handles only state digest frames.
    if (core === undefined && jump.landedAt === undefined && !isOfStates(payload)) return
    try {
      readPost(payload, {
        message: (message) => this.hear(course.core, from, message),
        batch: (bytes) => {
          if (batches.hear(bytes, from)) core?.contentChanged(nowMs())
        },
        wanted: (ids) => questions.wantedBatches(from, ids),
        gone: (index) => jump.gone(from, index),
        past: (index) => questions.wantedPast(from, index),
        state: (frame) => states.hear(from, frame),
        read: (frame) => reads.hear(from, frame, nowMs()),
        evidence: (proof) => lies.hear(from, proof),
        ...electorate.reader(from),
      })
    } catch (error) {
      if (!isBadBytes(error)) throw error
      throw new NitroError('MalformedFrame', (error as NitroError).message)
    }
  }

  private hear(core: Simplex | undefined, from: number, message: Message): void {
    const { course, cutOff, delayMs, electorate, jump, nowMs, questions, signatures } = this.options
    if ((epochOf(message) ?? 0) > electorate.epochs.newest) electorate.doubt(from, nowMs(), delayMs)
    if (message.type === 'chain' && message.certificate === undefined && questions.past.hear(message.blocks))
      core?.contentChanged(nowMs())
    else if (message.type === 'want') questions.wanted(core, from, message.hash, message.index)
    else if (message.type === 'chain' && jump.landedAt !== undefined) course.goOnBehind(from, message)
    else if (core !== undefined && signatures.isForged(from, message, () => core.step(from, message, nowMs())))
      cutOff(from)
  }
}
