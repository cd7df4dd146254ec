/**
 * Decides when a document handle advertises its latest events (heads) to its peers. The author does so as it edits. A
 * handle that only received the events waits for a random delay, and stays silent if a peer has advertised them by
 * then. Otherwise every peer would announce every change to all.
 */
import { fraction } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { headsOf } from '../../../crdt/internal.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { countOf } from '../shared-changes.ts'
import { headsMax } from './messages.ts'
import type { Offer } from './messages.ts'
import { Throttle } from './throttle.ts'

const gapMs = 500
/** The range of the random delay grows by this much for each peer with an offer. */
const spreadMsEach = 50

export interface AdvertiserOwner {
  isWanted(): boolean
  others(): readonly Offer[]
  show(offer: Offer | undefined): void
}

export class HeadAdvertiser {
  shown: Offer | undefined
  private readonly pipeline: CommitPipeline
  private readonly owner: AdvertiserOwner
  private readonly throttle: Throttle
  /** The writer at the last offer, and its count of events. */
  private written = ''
  private timer: Timer | undefined
  private isAgain = false

  constructor(pipeline: CommitPipeline, owner: AdvertiserOwner) {
    this.pipeline = pipeline
    this.owner = owner
    this.throttle = new Throttle(pipeline.parts.ports.scheduler, gapMs, () => this.show())
  }

  private get writing(): string {
    const { doc } = this.pipeline.copy
    return `${doc.replica} ${countOf(doc, doc.replica)}`
  }

  private get heads(): Offer['heads'] {
    const heads = headsOf(this.pipeline.copy.doc).slice(-headsMax)
    return heads.map(({ rid, seq }) => ({ writer: rid, count: seq + 1 }))
  }

  /** Call this when the working copy may have changed, or a peer has withdrawn its offer. */
  poll(): void {
    const isWanted = this.owner.isWanted()
    if (isWanted && this.shown !== undefined && this.written === this.writing) this.advertiseIfNobodyDoes()
    else if (isWanted || this.shown !== undefined) this.throttle.want()
  }

  private advertiseIfNobodyDoes(): void {
    this.isAgain = this.timer !== undefined
    if (this.isAgain) return
    const { heads } = this
    const { scheduler, random } = this.pipeline.parts.ports
    this.timer = scheduler.after(2 * gapMs + spreadMsEach * this.owner.others().length * fraction(random), () => {
      this.timer = undefined
      if (!this.areOffered(heads)) this.throttle.want()
      else if (this.isAgain) this.poll()
    })
  }

  private areOffered(heads: Offer['heads']): boolean {
    const offered = new Map<number, number>()
    for (const { writer, count } of [this.shown, ...this.owner.others()].flatMap((offer) => offer?.heads ?? []))
      offered.set(writer, Math.max(count, offered.get(writer) ?? 0))
    const { graph } = this.pipeline.copy.doc.core.state
    const version = graph.versionVector(graph.frontierOf(offered))
    return heads.every(({ writer, count }) => count <= (version.get(writer) ?? 0))
  }

  private show(): void {
    this.written = this.writing
    this.shown = this.owner.isWanted()
      ? { type: 'offer', created: this.pipeline.created, heads: this.heads }
      : undefined
    this.owner.show(this.shown)
  }

  close(): void {
    this.throttle.cancel()
    this.timer?.cancel()
  }
}
