/**
 * Counts the acknowledgements that a provider of Hocuspocus is owed. They carry no number. The provider sets its count
 * of unsaved changes to 1 when it asks for the document, adds 1 for each update, and subtracts 1 for each
 * acknowledgement. So one too many shows an edit as saved too early, and one too few shows "saving" for ever.
 *
 * After a reconnection the provider also sends the updates that it has queued while it was offline, which its count has
 * forgotten. They arrive before its first answer, and lie below the state vector with which it has asked. An update that
 * only deletes has no clock to tell by. Its acknowledgement waits for a pause in the editing, when the count is either
 * right or zero already.
 */
import { ByteReader } from '../../../../base/index.ts'
import type { Message } from './messages.ts'

export class Acknowledgements {
  /** The numbers of the messages that the provider counts and that are not acknowledged, ascending. */
  private counted: number[] = []
  /** The unacknowledged updates that the provider may or may not count. */
  private doubtful = 0
  /** The provider's state vector at its first request; undefined before that. */
  private clocks: ReadonlyMap<number, number> | undefined
  private hasAnswered = false
  private lastUpdate = 0
  private lastSaved = 0
  private isPausing = false

  received(message: Message, number: number): void {
    if (message.type === 'answer') this.hasAnswered = true
    else if (message.type === 'ask') {
      // A further request before the first answer comes from the queue, too.
      if (this.clocks !== undefined && !this.hasAnswered) return
      this.clocks = message.clocks
      this.counted = [number]
      this.doubtful = 0
    } else if (message.type === 'update') {
      this.lastUpdate = number
      this.isPausing = false
      if (this.clocks === undefined) return
      const isCounted = this.hasAnswered || isLater(message.bytes, this.clocks)
      if (isCounted === undefined) this.doubtful++
      else if (isCounted) this.counted.push(number)
    }
  }

  /** Notes, before the first answer, that the updates since the request may be those of an earlier provider. */
  doubtUpdates(): void {
    this.doubtful += this.counted.splice(1).length
  }

  /** Notes that everything up to a message is saved. Returns how many acknowledgements to send. */
  saved(number: number): number {
    this.lastSaved = number
    const firstUnsaved = this.counted.findIndex((one) => one > number)
    return this.counted.splice(0, firstUnsaved < 0 ? this.counted.length : firstUnsaved).length
  }

  /** Returns how many acknowledgements to send after a few more seconds have passed. */
  tick(): number {
    const isDue = this.isPausing && this.lastSaved >= this.lastUpdate && this.counted.length === 0
    const count = isDue ? this.doubtful : 0
    this.doubtful -= count
    this.isPausing = true
    return count
  }
}

/** Whether an update was made after a state vector. Undefined if it inserts nothing, or is damaged. */
function isLater(update: Uint8Array, clocks: ReadonlyMap<number, number>): boolean | undefined {
  try {
    // An update begins with its number of clients, and for the first of them the number of structs, its id and its clock.
    const reader = new ByteReader(update)
    if (reader.uint() === 0) return undefined
    reader.uint()
    const client = reader.uint()
    return reader.uint() >= (clocks.get(client) ?? 0)
  } catch {
    return undefined
  }
}
