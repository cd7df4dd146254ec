/**
 * Keeps the first answers of a stream in order. Clients of etcd match the answers `created` with their requests by order alone, but
 * watchers open at different speeds: a watcher of past events opens at once, a watcher of new events after a round through the cluster.
 * So the messages of a watcher wait until all watchers that were requested earlier have their first answer.
 */
type Tell = () => void

/** A watcher's place in the order. */
export type Opening = (tell: Tell) => void

interface OpeningSlot {
  heard: Tell[]
  /** Whether this place and all places before it have their first answer. */
  isOpen: boolean
}

/** The places of one stream. */
export class Openings {
  private readonly pass: Opening
  /** The places that are not open, in order. */
  private readonly waiting: OpeningSlot[] = []

  /** `pass` gets each message when it may be sent. */
  constructor(pass: Opening) {
    this.pass = pass
  }

  /** Adds a place at the end. The first message that is given to the place is the answer to its request. */
  next(): Opening {
    const place: OpeningSlot = { heard: [], isOpen: false }
    this.waiting.push(place)
    return (tell) => {
      if (place.isOpen) return this.pass(tell)
      place.heard.push(tell)
      if (place === this.waiting[0]) this.flow()
    }
  }

  private flow(): void {
    const silent = this.waiting.findIndex(({ heard }) => heard.length === 0)
    const answered = this.waiting.splice(0, silent < 0 ? this.waiting.length : silent)
    for (const place of answered) place.isOpen = true
    for (const { heard } of answered) for (const tell of heard.splice(0)) this.pass(tell)
  }
}
