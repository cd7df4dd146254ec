/**
 * Keeps the `created` responses of an etcd watch stream in request order. etcd clients match them to requests by order
 * alone, but watchers open at different speeds: a watcher of past events opens at once, a watcher of new events after a
 * round trip through the cluster. So a watcher's messages are held until all earlier watchers have their first
 * response.
 */
type Tell = () => void

/** Submits a message of one watcher, to be sent when the order allows. */
export type Opening = (tell: Tell) => void

interface OpeningSlot {
  heard: Tell[]
  /** Whether this watcher and all earlier ones have their first response. */
  isOpen: boolean
}

/** Orders the watchers of one stream. */
export class Openings {
  private readonly pass: Opening
  /** The slots that are not open yet, in request order. */
  private readonly waiting: OpeningSlot[] = []

  /** `pass` gets each message when it may be sent. */
  constructor(pass: Opening) {
    this.pass = pass
  }

  /** Appends a slot for a new watcher. The first message submitted to it is the response to the create request. */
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
