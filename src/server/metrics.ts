/** The Metrics port over prom-client, rendered in Prometheus text format. */
import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from 'prom-client'
import { metricTable, type MetricName, type Metrics } from '../../base/index.ts'
import { EventLoopGauges } from './event-loop-gauges.ts'

/** A Metrics port whose values can be read. */
export interface PrometheusMetrics extends Metrics {
  readonly contentType: string
  /** All metrics as text, including the metrics of the process. */
  render(): Promise<string>
  /** Ends the collection of process metrics. */
  close(): void
}

/** From 0.1 ms to 10 s, which covers the range from a sync on NVMe to a failing disk. */
const secondsBuckets = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

const latenessName: MetricName = 'nitrostate_event_loop_lateness_seconds'
/** prom-client's own sampling of the event loop can only be slowed down, not switched off. */
const dayMs = 86_400_000

/**
 * Metrics of one server, in a registry of its own, so that two servers in one process do not share metrics.
 * Counters and gauges are plain numbers on the hot path; prom-client gets them only when the metrics are read.
 */
export function prometheusMetrics(namePrefix = ''): PrometheusMetrics {
  const registry = new Registry()
  const values: Record<string, number> = {}
  const histograms: Record<string, Histogram> = {}
  const labelled: Record<string, Counter> = {}
  for (const [name, [kind, help]] of Object.entries(metricTable)) {
    if (!name.startsWith(namePrefix)) continue
    if (kind === 'histogram') {
      histograms[name] = new Histogram({ name, help, registers: [registry], buckets: secondsBuckets })
      continue
    }
    if (name.startsWith('nitrostate_program_')) {
      labelled[name] = new Counter({ name, help, registers: [registry], labelNames: ['program', 'method', 'outcome'] })
      continue
    }
    values[name] = 0
    if (kind === 'gauge') {
      new Gauge({
        name,
        help,
        registers: [registry],
        collect() {
          this.set(values[name] ?? 0)
        },
      })
    } else {
      new Counter({
        name,
        help,
        registers: [registry],
        collect() {
          this.reset()
          this.inc(values[name] ?? 0)
        },
      })
    }
  }
  const hasTicks = latenessName in histograms
  collectDefaultMetrics({ register: registry, ...(hasTicks && { eventLoopMonitoringPrecision: dayMs }) })
  const eventLoop = hasTicks ? new EventLoopGauges(registry) : undefined
  return {
    add(name: MetricName, amount = 1, labels?: Readonly<Record<string, string>>) {
      if (labels === undefined) values[name] = (values[name] ?? 0) + amount
      else labelled[name]?.inc(labels, amount)
    },
    set(name: MetricName, value: number) {
      values[name] = value
    },
    observe(name: MetricName, value: number) {
      histograms[name]?.observe(value)
      if (name === latenessName) eventLoop?.add(value)
    },
    contentType: registry.contentType,
    render() {
      eventLoop?.update()
      return registry.metrics()
    },
    close: () => registry.clear(),
  }
}
