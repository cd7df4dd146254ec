/** Clients dial a node whose machine accepts connections long before its process gets to them. */
import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { TestCluster } from '../support/test-cluster.ts'

/** The node at `a:1` takes one connection in each `turnMs`, in their order, also those that were given up. */
async function withBusyNode(turnMs: number) {
  const cluster = new TestCluster()
  await cluster.add('a')
  const { time, random } = cluster
  const plain = cluster.network.transport('client')
  let lastTurnMs = 0
  const dial = async (address, options) => {
    if (address === 'a:1') {
      lastTurnMs = Math.max(lastTurnMs, time.monotonicMs()) + turnMs
      const [waitMs, limitMs] = [lastTurnMs - time.monotonicMs(), options.acceptedTimeoutMs ?? options.timeoutMs]
      await new Promise((resolve) => time.after(Math.min(waitMs, limitMs), resolve))
      if (waitMs > limitMs) throw new NitroError('Unavailable', 'no answer')
    }
    return plain.dial(address, options)
  }
  const ports = { clock: time, scheduler: time, random, transport: { ...plain, dial } }
  return { cluster, connect: (...endpoints) => cluster.connect({ endpoints, ports, connectTimeoutMs: 120_000 }) }
}

test('all of a crowd get through, although they are more than it accepts within the usual time limit', async () => {
  const { cluster, connect } = await withBusyNode(100)
  const clients = await cluster.time.until(Promise.all(Array.from({ length: 60 }, () => connect('a:1'))))
  expect(cluster.time.monotonicMs()).toBeLessThan(60_000)
  await cluster.time.until(Promise.all(clients.map((client) => client.close())))
})

test.each([20_000, 27_000, 40_000])('a frozen node does not hide another that starts after %i ms', async (afterMs) => {
  const { cluster, connect } = await withBusyNode(Infinity)
  cluster.time.after(afterMs, () => void cluster.add('b'))
  const client = await cluster.time.until(connect('a:1', 'b:1'))
  expect(cluster.time.monotonicMs() - afterMs).toBeLessThan(3_500)
  await cluster.time.until(client.close())
})
