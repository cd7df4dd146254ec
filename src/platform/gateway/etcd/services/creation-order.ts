/**
 * Keeps the `created` responses of an etcd watch stream in request order. etcd clients match them to requests by order
 * alone, but watchers open at different speeds: a watcher of past events opens at once, a watcher of new events after a
 * round trip through the cluster. So a watcher's messages are held until all earlier watchers have their first
 * response.
 */
type Send = () => void

/** Submits a message of one watcher, to be sent when the order allows. */
export type OrderedSender = (send: Send) => void

interface Slot {
  pending: Send[]
  /** Whether this watcher and all earlier ones have their first response. */
  isOpen: boolean
}

/** Orders the watchers of one stream. */
export class CreationOrder {
  private readonly pass: OrderedSender
  /** The slots that are not open yet, in request order. */
  private readonly waiting: Slot[] = []

  /** `pass` gets each message when it may be sent. */
  constructor(pass: OrderedSender) {
    this.pass = pass
  }

  /** Appends a slot for a new watcher. The first message submitted to it is the response to the create request. */
  next(): OrderedSender {
    const slot: Slot = { pending: [], isOpen: false }
    this.waiting.push(slot)
    return (send) => {
      if (slot.isOpen) return this.pass(send)
      slot.pending.push(send)
      if (slot === this.waiting[0]) this.flow()
    }
  }

  private flow(): void {
    const silent = this.waiting.findIndex(({ pending }) => pending.length === 0)
    const answered = this.waiting.splice(0, silent < 0 ? this.waiting.length : silent)
    for (const slot of answered) slot.isOpen = true
    for (const { pending } of answered) for (const send of pending.splice(0)) this.pass(send)
  }
}
