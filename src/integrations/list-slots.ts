/**
 * Bounds the requests in flight for a call with many keys, so that a long list does not overload the member. The keys take their turns
 * at once, and only their requests wait, so a later call on one of them cannot overtake the list.
 */
import { Fifo, type Pacer } from '../waiting/index.ts'
import { isUnreachable } from './call-timeout.ts'

/** A list with no more keys than this needs no slots. */
export const slotsPerList = 100

export class ListSlots {
  readonly #pacer: Pacer
  readonly #waiting = new Fifo<() => void>()
  #free: number
  #outage: unknown

  constructor(pacer: Pacer, slots: number = slotsPerList) {
    this.#pacer = pacer
    this.#free = slots
  }

  /** Once the work of one key has met an outage, that of the rest fails at once. */
  async run(work: () => Promise<void>): Promise<void> {
    if (this.#free > 0) this.#free--
    else {
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
      await this.#pacer.turn()
    }
    try {
      if (this.#outage !== undefined) throw this.#outage
      await work()
    } catch (error) {
      if (isUnreachable(error)) this.#outage = error
      throw error
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free++
      else next()
    }
  }
}
