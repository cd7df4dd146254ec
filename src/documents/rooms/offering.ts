/**
 * Decides when a document handle advertises its latest events (heads) to its peers. The author does so as it edits. A
 * handle that only received the events waits for a random delay, and stays silent if a peer has advertised them by
 * then. Otherwise every peer would announce every change to all.
 */
import { fraction } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { headsOf } from '../../../crdt/internal.ts'
import type { Anchoring } from '../anchoring.ts'
import { countOf } from '../shared.ts'
import { headsMax } from './messages.ts'
import type { Offer } from './messages.ts'
import { Throttle } from './throttle.ts'

const gapMs = 500
/** The range of the random delay grows by this much for each peer with an offer. */
const spreadMsEach = 50

export interface OfferingOwner {
  isWanted(): boolean
  others(): readonly Offer[]
  show(offer: Offer | undefined): void
}

export class Offering {
  shown: Offer | undefined
  private readonly anchoring: Anchoring
  private readonly owner: OfferingOwner
  private readonly showing: Throttle
  /** The writer at the last offer, and its count of events. */
  private written = ''
  private timer: Timer | undefined
  private isAgain = false

  constructor(anchoring: Anchoring, owner: OfferingOwner) {
    this.anchoring = anchoring
    this.owner = owner
    this.showing = new Throttle(anchoring.parts.ports.scheduler, gapMs, () => this.show())
  }

  private get writing(): string {
    const { doc } = this.anchoring.copy
    return `${doc.replica} ${countOf(doc, doc.replica)}`
  }

  private get heads(): Offer['heads'] {
    const heads = headsOf(this.anchoring.copy.doc).slice(-headsMax)
    return heads.map(({ rid, seq }) => ({ writer: rid, count: seq + 1 }))
  }

  /** Call this when the working copy may have changed, or a peer has withdrawn its offer. */
  look(): void {
    const isWanted = this.owner.isWanted()
    if (isWanted && this.shown !== undefined && this.written === this.writing) this.standIn()
    else if (isWanted || this.shown !== undefined) this.showing.want()
  }

  private standIn(): void {
    this.isAgain = this.timer !== undefined
    if (this.isAgain) return
    const { heads } = this
    const { scheduler, random } = this.anchoring.parts.ports
    this.timer = scheduler.after(2 * gapMs + spreadMsEach * this.owner.others().length * fraction(random), () => {
      this.timer = undefined
      if (!this.areOffered(heads)) this.showing.want()
      else if (this.isAgain) this.look()
    })
  }

  private areOffered(heads: Offer['heads']): boolean {
    const offered = new Map<number, number>()
    for (const { writer, count } of [this.shown, ...this.owner.others()].flatMap((offer) => offer?.heads ?? []))
      offered.set(writer, Math.max(count, offered.get(writer) ?? 0))
    const { graph } = this.anchoring.copy.doc.core.state
    const version = graph.versionVector(graph.frontierOf(offered))
    return heads.every(({ writer, count }) => count <= (version.get(writer) ?? 0))
  }

  private show(): void {
    this.written = this.writing
    this.shown = this.owner.isWanted()
      ? { type: 'offer', created: this.anchoring.created, heads: this.heads }
      : undefined
    this.owner.show(this.shown)
  }

  close(): void {
    this.showing.cancel()
    this.timer?.cancel()
  }
}
