import { expect, test } from 'vitest'
import { GatewayMetrics } from '../../../src/platform/gateway/http/metrics.ts'

test("the dashboard gets each request of a namespace in exactly one of its service's buckets", async () => {
  const metrics = new GatewayMetrics({ connections: () => 0, links: () => 0 })
  for (const ms of [0, 1, 4, 60_000]) metrics.answered({ namespace: 'shop', name: 'cart', kind: 'port' }, 200, ms)
  metrics.answered({ namespace: 'other', name: 'cart', kind: 'port' }, 200, 1)
  expect(await metrics.bucketCounts('shop')).toEqual(new Map([['cart', [2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]]]))
})
