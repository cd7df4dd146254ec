import { expect, test } from 'vitest'
import { createStreams } from '../../src/store/index.ts'

test('the methods of streams work apart from their object', async () => {
  const reached = new Error('the engine was reached')
  const engine = { command: () => Promise.reject(reached), query: () => Promise.reject(reached) }
  const { remove, status } = { ...createStreams(engine) }

  await expect(remove('shop/orders')).rejects.toBe(reached)
  await expect(status('shop/orders')).rejects.toBe(reached)
})
