/** A simulated cluster for real frameworks. Its time passes while a call of a store is pending, and in `pass`. */
import { once } from 'node:events'
import { onTestFinished, vi } from 'vitest'
import type { Store } from '../../src/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

export async function simulated(size = 1) {
  const world = cluster(size, { seed: 1 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const calls: string[] = []
  let turn: Promise<unknown> = Promise.resolve()
  const answer = (promise) => {
    promise.catch(() => {})
    const answered = turn.then(() => world.answer(promise, 60_000))
    turn = answered.catch(() => {})
    return answered
  }
  const driven = (target) =>
    new Proxy(
      {},
      {
        get:
          (_, name: string) =>
          (...args) => {
            const result = target()[name](...args)
            if (!(result instanceof Promise)) return driven(() => result)
            calls.push(name)
            return answer(result)
          },
      },
    )
  const stores = world.names.map((name) => driven(() => world.node(name).store) as Store)
  const keyCount = async () => (await stores[0].range({ countOnly: true })).count
  return { world, stores, store: stores[0], calls, answer, keyCount }
}

/** Also stops the wall clock of this process until the test ends. */
export async function begin(size = 1) {
  vi.setSystemTime(1_800_000_000_000)
  onTestFinished(() => void vi.useRealTimers())
  const parts = await simulated(size)
  const pass = async (ms: number) => {
    passWallTime(ms)
    await parts.world.clock.advance(ms)
  }
  return { ...parts, pass }
}

/** Lets time pass that the cluster does not count, as in an outage. */
export function passWallTime(ms: number) {
  vi.setSystemTime(vi.getMockedSystemTime().getTime() + ms)
}

/** Serves an app on a free port, and returns a function that sends it a request. */
export async function serve(app) {
  const server = app.listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  if (!server.listening) await once(server, 'listening')
  return async (path = '/', cookie = '') => {
    const response = await fetch(`http://127.0.0.1:${server.address().port}${path}`, { headers: { cookie } })
    const { status, headers } = response
    return { status, headers, text: await response.text(), cookie: headers.get('set-cookie')?.split(';')[0] }
  }
}
