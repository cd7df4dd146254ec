import { expect, onTestFinished, test } from 'vitest'
import { prometheusMetrics } from '../../src/monitoring/index.ts'

test('the gauges of the event loop show the ticks since the last scrape', async () => {
  const metrics = prometheusMetrics()
  onTestFinished(() => metrics.close())
  const scrapeAfter = async (lateSeconds: readonly number[]) => {
    for (const one of lateSeconds) metrics.observe('nitrostate_event_loop_lateness_seconds', one)
    const lines = [...(await metrics.render()).matchAll(/^nodejs_eventloop_lag_(\w+)_seconds (.*)/gm)]
    return Object.fromEntries(lines.map(([, figure, value]) => [figure, Number(value)]))
  }
  const first = { min: 2, max: 10, mean: 6, stddev: 4, p50: 2, p90: 10, p99: 10 }
  expect(await scrapeAfter([10, 2, 10, 2])).toEqual(first)
  expect(await scrapeAfter([])).toEqual(first)
  expect(await scrapeAfter([1])).toMatchObject({ min: 1, max: 1 })
  expect(await scrapeAfter([9, ...Array.from({ length: 5000 }, () => 3)])).toMatchObject({ min: 3, max: 3 })
})
