/** Records the latencies of a benchmark in Node's HDR histogram, which is exact to three significant digits. */
import type { RecordableHistogram } from 'node:perf_hooks'

/** Records a duration in microseconds. The histogram accepts only whole numbers from 1 on. */
export function recordLatency(histogram: RecordableHistogram, ms: number): void {
  histogram.record(Math.max(1, Math.round(ms * 1000)))
}
