/** A virtual cluster of three for the tests of read leases. The key `k` has the value `old`. */
import { cluster } from '../simulator/cluster/cluster.ts'

export const leased = { consistency: 'leased' } as const

/** With `flagsUpTo`, the members hold the later flags back. */
export async function leasing({ flagsUpTo = undefined as number | undefined, ...options } = {}) {
  const world = cluster(3, { seed: 1, ...options })
  for (const name of world.names) world.member(name).flagsUpTo = flagsUpTo
  world.startAll()
  const settle = async () => {
    if (!(await world.until(() => world.converged(), 20_000))) throw new Error('the cluster has not converged')
    await world.run(1_000)
  }
  await settle()
  const leader = world.leader()
  const [holder, other] = world.names.filter((name) => name !== leader)
  const put = (value, name = leader) => world.answer(world.node(name).store.put('k', value))
  await put('old')
  /** The value of a leased read, or the code of its error. */
  const get = (name) =>
    world
      .node(name)
      .store.get('k', { ...leased, timeoutMs: 500 })
      .then(
        (entry) => entry?.text(),
        ({ code }) => code,
      )
  /** Reads every 20 ms, and returns the last value. */
  const read = async (name, forMs = 200) => {
    let value
    for (let ms = 0; ms < forMs; ms += 20) {
      value = await world.answer(get(name))
      await world.run(20)
    }
    return value
  }
  const holders = (name = world.leader()) => world.node(name).status().readLeases.holders
  /** The virtual milliseconds that a call takes which itself advances the time. */
  const timed = async (call) => {
    const startMs = world.time.nowMs
    await call()
    return world.time.nowMs - startMs
  }
  const cut = (name) => world.isolate(name, 'cut')
  return { world, leader, holder, other, settle, put, get, read, holders, timed, cut }
}
