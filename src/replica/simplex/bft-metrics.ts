/** Updates the metrics of BFT consensus: views, nullified views, timeouts, and finalized blocks and batches. */
import type { Metrics } from '../../../base/index.ts'
import type { Effects } from '../../../consensus/simplex/index.ts'

export class BftMetrics {
  private readonly metrics: Metrics
  private view: number | undefined

  constructor(metrics: Metrics) {
    this.metrics = metrics
  }

  /** Counts the core's effects. `view` is its current view. */
  add({ final, notes, timeouts }: Effects, view: number): void {
    const { metrics } = this
    if (view > (this.view ?? view)) metrics.add('nitrostate_bft_views_total', view - (this.view ?? view))
    this.view = view
    const givenUp = notes.filter((note) => note.type === 'certificate' && note.certificate.kind === 'nullify').length
    if (givenUp > 0) metrics.add('nitrostate_bft_views_given_up_total', givenUp)
    if (timeouts > 0) metrics.add('nitrostate_bft_view_timeouts_total', timeouts)
    if (final.length === 0) return
    metrics.add('nitrostate_bft_blocks_final_total', final.length)
    const batches = final.reduce((sum, { block }) => sum + block.batches.length, 0)
    metrics.add('nitrostate_bft_batches_final_total', batches)
  }
}
