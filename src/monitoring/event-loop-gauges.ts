/**
 * prom-client's gauges for the lag of the event loop, fed by the ticks of a member. prom-client would sample the lag with a
 * timer of its own, which wakes an idle server a hundred times a second.
 */
import { Gauge } from 'prom-client'
import type { Registry } from 'prom-client'

const figures = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'] as const
/** The newest ticks count: those of more than three minutes, by default. */
const samplesMax = 4096

export class EventLoopGauges {
  private readonly samples = new Float64Array(samplesMax)
  private count = 0
  private readonly gauges: readonly Gauge[]

  /** Takes the place of the registry's default gauges. */
  constructor(registry: Registry) {
    this.gauges = figures.map((figure) => {
      const name = `nodejs_eventloop_lag_${figure}_seconds`
      registry.removeSingleMetric(name)
      return new Gauge({
        name,
        help: `The ${figure} of the ticks' lateness since the last scrape.`,
        registers: [registry],
      })
    })
  }

  add(lateSeconds: number): void {
    this.samples[this.count++ % samplesMax] = lateSeconds
  }

  /** Sets the gauges from the ticks since the last call, if there were any. */
  update(): void {
    if (this.count === 0) return
    const sorted = this.samples.subarray(0, this.count).sort()
    this.count = 0
    const at = (share: number): number => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] as number
    const mean = sorted.reduce((sum, one) => sum + one, 0) / sorted.length
    const stddev = Math.sqrt(sorted.reduce((sum, one) => sum + (one - mean) ** 2, 0) / sorted.length)
    const values = { min: at(0), max: at(1), mean, stddev, p50: at(0.5), p90: at(0.9), p99: at(0.99) }
    for (const [index, figure] of figures.entries()) this.gauges[index]?.set(values[figure])
  }
}
