/**
 * Drops a follower's answer to a commit notification. It repeats the acknowledgement of the entries before it, and at low
 * rates such answers are a quarter of all messages. Only the first repetition is dropped, so a leader that has missed the
 * acknowledgement gets it after its next heartbeat.
 */
import type { Message } from '../../../consensus/index.ts'

export class RepeatedAcks {
  private term = 0
  private index = -1
  private repetitions = 0

  /** Call it for each outgoing message. */
  isRedundant({ type, reject, term, index }: Message): boolean {
    if (type !== 'MsgAppResp' || reject) return false
    this.repetitions = term === this.term && index === this.index ? this.repetitions + 1 : 0
    this.term = term
    this.index = index
    return this.repetitions === 1
  }
}
