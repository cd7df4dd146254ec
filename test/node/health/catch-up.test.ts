/** A member is ready only when it has caught up. */
import { describe, expect, test } from 'vitest'
import { StallingCluster } from './fixture.ts'

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  async function restartedBehind() {
    const all = new StallingCluster(consensus)
    const { leader, others } = await all.form()
    const [late] = others
    const { store } = all.node(leader)
    all.world.kill(late)
    await all.write(store, 4_000)
    for (const name of all.world.names) if (name !== late) all.world.network.delay(name, late, 100)
    all.world.start(late)
    const isReady = () => all.world.node(late)?.status().ready === true
    return { all, late, store, isReady, missed: all.status(leader).revision }
  }

  test('a restarted member has all that it missed at the moment when it becomes ready', async () => {
    const { all, late, isReady, missed } = await restartedBehind()
    expect(await all.world.until(isReady, 20_000)).toBe(true)
    expect(all.status(late).revision).toBe(missed)
  })

  test('it becomes ready although writes never pause', async () => {
    const { all, store, isReady } = await restartedBehind()
    for (let puts = 0; puts < 400 && !isReady(); puts++) {
      await all.world.answer(store.put('key', 'value'))
      await all.world.run(20)
    }
    expect(isReady()).toBe(true)
  })

  test('after a plain restart, the status is ready when ready() resolves', async () => {
    const all = new StallingCluster(consensus)
    await all.form()
    all.world.restart('n2')
    await all.world.until(() => all.world.node('n2') !== undefined, 5_000)
    await all.world.answer(all.node('n2').ready())
    expect(all.status('n2').ready).toBe(true)
  })
})
