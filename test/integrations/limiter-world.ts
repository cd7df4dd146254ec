/** A simulated cluster whose stores are not wrapped, so that the timers of limiters are virtual. */
import { vi } from 'vitest'
import { cluster } from '../simulator/cluster/cluster.ts'

export async function limiterWorld(size = 1) {
  const world = cluster(size, { seed: 1 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const stores = world.names.map((name) => world.node(name).store)
  const answer = <T>(promise: Promise<T>) => world.answer(promise, 60_000)
  const revision = async () => (await answer(stores[0].range({ countOnly: true }))).revision
  /** Lets the writes of the first store fail, until the result is disposed of. */
  const failing = () => vi.spyOn(stores[0], 'add').mockRejectedValue(new Error('down'))
  return { world, stores, store: stores[0], answer, revision, failing, pass: (ms: number) => world.clock.advance(ms) }
}

/** The results of `count` calls, one after the other. */
export async function times<T>(count: number, call: (at: number) => Promise<T>): Promise<T[]> {
  const results: T[] = []
  for (let at = 0; at < count; at++) results.push(await call(at))
  return results
}
