import { expect, onTestFinished, test, vi } from 'vitest'
import { ClientPort } from '../../../src/node/client-port.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'

test('a node that ends by itself tells its clients to try elsewhere, and does not give them its own error', async () => {
  const one = cluster(1, { seed: 1 })
  one.startAll()
  const client = await one.answer(one.client('c').connect())
  await one.answer(client.store.put('key', 'value'))
  const close = vi.spyOn(ClientPort.prototype, 'close')
  onTestFinished(() => close.mockRestore())
  one.failDisk('n1')
  client.store.put('key', 'another').catch(() => undefined)
  await one.until(() => close.mock.calls.length > 0, 5_000)
  expect(close.mock.calls[0]).toMatchObject([
    { code: 'Closed', retryable: true, message: expect.stringContaining('the node has ended') },
  ])
})
