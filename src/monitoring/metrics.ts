/** The Metrics port over prom-client, rendered in Prometheus text format. */
import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from 'prom-client'
import { NitroError, OptionRules, metricTable, type MetricName, type Metrics } from '../../base/index.ts'
import { EventLoopGauges } from './event-loop-gauges.ts'
import { Measurements } from './measurements.ts'

/** A Metrics port whose values can be read. */
export interface PrometheusMetrics extends Metrics {
  readonly contentType: string
  /** All metrics of the registry as text. */
  render(): Promise<string>
  /** Returns the option `metrics` for one app, whose gauges add to those of others. An app on the node calls this by itself. */
  forApp(): Metrics
  /** Takes these metrics out of the registry. */
  close(): void
}

/** The part of prom-client's `Registry` that {@link prometheusMetrics} uses. */
export interface MetricsRegistry {
  readonly contentType: string
  metrics(): Promise<string>
  registerMetric(metric: never): void
  getSingleMetric(name: string): unknown
  removeSingleMetric(name: string): void
}

/** Options of {@link prometheusMetrics}. */
export interface PrometheusOptions {
  /**
   * The application's registry of prom-client, which gets only the metrics `nitrostate_*`. Default: a new registry, which also has
   * the metrics of the process.
   */
  readonly registry?: MetricsRegistry | undefined
}

const rules = new OptionRules<PrometheusOptions>({ registry: 'any' }, { strict: true })

/** From 0.1 ms to 10 s, which covers the range from a sync on NVMe to a failing disk. */
const secondsBuckets = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]
const samplesPerBatch = 128

const latenessName: MetricName = 'nitrostate_event_loop_lateness_seconds'
/** prom-client's own sampling of the event loop can only be slowed down, not switched off. */
const dayMs = 86_400_000

/**
 * Makes the value for the option `metrics` of one node. Apps on that node record there too. Throws `InvalidArgument` if the registry
 * has such metrics already.
 */
export function prometheusMetrics(options: PrometheusOptions = {}): PrometheusMetrics {
  const usage = 'give a Registry of prom-client as prometheusMetrics({ registry })'
  if ('registerMetric' in Object(options)) throw new NitroError('InvalidArgument', usage)
  rules.check(options, 'prometheusMetrics')
  const { registry } = options
  if (registry !== undefined && typeof registry?.registerMetric !== 'function')
    throw new NitroError('InvalidArgument', usage)
  if (registry?.getSingleMetric(latenessName) !== undefined) {
    const message = 'the registry has the metrics of another node: close() those first, or give each node a registry'
    throw new NitroError('InvalidArgument', message)
  }
  return areaMetrics('', registry as Registry | undefined)
}

/**
 * The metrics whose names begin with `namePrefix`.
 * Counters and gauges are plain numbers on the hot path; prom-client gets them only when the metrics are read.
 */
export function areaMetrics(namePrefix: string, given?: Registry): PrometheusMetrics {
  const registry = given ?? new Registry()
  const values: Record<string, number> = {}
  const measurements = new Measurements()
  const histograms: Record<string, (value: number) => void> = {}
  const labelled: Record<string, Counter> = {}
  for (const [name, [kind, help]] of Object.entries(metricTable)) {
    if (!name.startsWith(namePrefix)) continue
    if (kind === 'histogram') {
      histograms[name] = batchedHistogram(name, help, registry)
      continue
    }
    if (name.startsWith('nitrostate_program_')) {
      labelled[name] = new Counter({
        name,
        help,
        registers: [registry],
        labelNames: ['program', 'method', 'outcome'],
        collect: measurements.take,
      })
      continue
    }
    values[name] = 0
    if (kind === 'gauge') {
      new Gauge({
        name,
        help,
        registers: [registry],
        collect() {
          measurements.take()
          this.set(values[name] ?? 0)
        },
      })
    } else {
      const counter = new Counter({
        name,
        help,
        registers: [registry],
        collect() {
          measurements.take()
          this.reset()
          this.inc(values[name] ?? 0)
        },
      })
      if (name.replace(/_total$/, '') in metricTable) keepFullName(counter, registry)
    }
  }
  const hasTicks = latenessName in histograms
  if (given === undefined)
    collectDefaultMetrics({ register: registry, ...(hasTicks && { eventLoopMonitoringPrecision: dayMs }) })
  const eventLoop = hasTicks && given === undefined ? new EventLoopGauges(registry) : undefined
  const registered = Object.keys(metricTable).map((name) => [name, registry.getSingleMetric(name)] as const)
  const metrics: PrometheusMetrics = {
    add(name: MetricName, amount = 1, labels?: Readonly<Record<string, string>>) {
      if (labels === undefined) values[name] = (values[name] ?? 0) + amount
      else labelled[name]?.inc(labels, amount)
    },
    set(name: MetricName, value: number) {
      values[name] = value
    },
    observe(name: MetricName, value: number) {
      histograms[name]?.(value)
      if (name === latenessName) eventLoop?.add(value)
    },
    forApp: () => summingGauges(metrics),
    get contentType() {
      return registry.contentType
    },
    render() {
      eventLoop?.update()
      return registry.metrics()
    },
    close() {
      for (const [name, metric] of registered)
        if (registry.getSingleMetric(name) === metric) registry.removeSingleMetric(name)
    },
  }
  // A node looks for this method. It is not enumerable:
  // a copy with a `set` of its own may never be read, and must go on getting values.
  return Object.defineProperty(metrics, 'measureOnRead', { value: measurements.add })
}

/**
 * OpenMetrics declares a counter without its `_total`, and that name may belong to a gauge. With the type `unknown`, the counter is
 * declared by its full name, and no series is renamed. A registry can change its format at any time.
 */
function keepFullName(counter: Counter, registry: Registry): void {
  const type = (): string => (registry.contentType.includes('openmetrics') ? 'unknown' : 'counter')
  Object.defineProperty(counter, 'type', { get: type })
}

/** Returns the function that adds a sample. prom-client takes a batch of samples much more cheaply than one now and then. */
function batchedHistogram(name: string, help: string, registry: Registry): (value: number) => void {
  const samples: number[] = []
  const collect = (): void => {
    for (const value of samples.splice(0)) histogram.observe(value)
  }
  const histogram = new Histogram({ name, help, registers: [registry], buckets: secondsBuckets, collect })
  return (value) => {
    if (Number.isFinite(value) && samples.push(value) >= samplesPerBatch) collect()
  }
}

/** Several apps may share a node, so each adds its part to a gauge. */
function summingGauges(metrics: Metrics): Metrics {
  const parts = new Map<MetricName, number>()
  return {
    ...metrics,
    set(name, value) {
      metrics.add(name, value - (parts.get(name) ?? 0))
      parts.set(name, value)
    },
  }
}
