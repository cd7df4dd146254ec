/** Members whose disk, applying or event loop makes no progress, and members that are merely slow. */
import { describe, expect, test } from 'vitest'
import { StallingCluster, anyPath } from './fixture.ts'

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  test("writes go on within 2 s of a hung disk at the client's member, which says why and recovers later", async () => {
    const all = new StallingCluster(consensus)
    const { leader } = await all.form()
    const client = await all.clientAt(leader)
    await all.write(client.store, 300)

    all.hung.set(leader, anyPath)
    expect(await all.write(client.store, 9_000)).toBeLessThan(2_000)
    expect((await all.world.answer(client.admin.status())).name).not.toBe(leader)
    const { ready, waiting, pendingWriteMs, lagEntries } = all.status(leader)
    expect([ready, waiting]).toEqual([false, 'the disk is stalled: a write to the log hangs'])
    expect(pendingWriteMs).toBeGreaterThan(8_000)
    expect(lagEntries).toBeGreaterThan(10)
    expect(all.node(leader).position().isHung).toBe(true)

    all.hung.clear()
    await all.converge()
    expect(all.status(leader).lagEntries).toBe(0)
    expect([all.logged('is unhealthy').length, all.logged('has recovered').length]).toEqual([1, 1])
  })

  test.each([/witness/, /state/])('a member notices that only its writes to %s hang', async (path) => {
    const all = new StallingCluster(consensus)
    const { leader, others } = await all.form()
    all.hung.set(leader, path)
    expect(await all.write(all.node(others[0]).store, 7_000)).toBeLessThan(2_000)
    expect(all.status(leader).waiting).toContain('is stalled')
    expect(all.status(others[0]).leader).not.toBe(leader)
    all.hung.clear()
    await all.converge()
  })

  test('when all disks are equally slow, all members stay ready and serve', async () => {
    const all = new StallingCluster(consensus)
    const { leader } = await all.form()
    const client = await all.clientAt(leader)
    await all.write(client.store, 100)
    for (const name of all.world.names) all.syncMs.set(name, 1_200)
    await all.write(client.store, 15_000)
    expect(all.logged('is unhealthy')).toEqual([])
    expect(all.status(leader)).toMatchObject({ role: 'leader', ready: true })
  })
})

test("the commands of a stalled leader's own process run once, through the new leader", async () => {
  const all = new StallingCluster('raft')
  const { leader, others } = await all.form()
  const { store } = all.node(leader)
  await all.world.answer(store.put('once', '1'))
  all.hung.set(leader, anyPath)
  await all.world.answer(store.put('once', '2'), 2_000)
  expect((await all.world.answer(all.node(others[0]).store.get('once')))?.version).toBe(2)
})

test('a session at a stalled leader keeps its lease', async () => {
  const all = new StallingCluster('raft')
  const { leader } = await all.form()
  const client = await all.clientAt(leader)
  const session = await all.world.answer(client.session({ ttlMs: 5_000 }))
  all.hung.set(leader, anyPath)
  await all.world.run(12_000)
  all.hung.clear()
  await all.converge()
  expect(session.signal.aborted).toBe(false)
})

test('a read that waits at a follower with a hung disk is answered by another member', async () => {
  const all = new StallingCluster('raft')
  const { leader, others } = await all.form()
  const client = await all.clientAt(others[0])
  all.hung.set(others[0], anyPath)
  await all.world.answer(all.node(leader).store.put('key', 'new'))
  expect((await all.world.answer(client.store.get('key'), 2_000))?.text()).toBe('new')
})

test('a slow member does not take leadership back, but serves a client that reaches no other', async () => {
  const all = new StallingCluster('raft')
  const { leader, others } = await all.form()
  const client = await all.clientAt(leader)
  all.world.partition('client', others)
  all.syncMs.set(leader, 1_200)
  await all.write(client.store, 8_000)
  expect((await all.world.answer(client.store.get('key')))?.text()).toBe('value')

  all.syncMs.clear()
  await all.world.run(1_300)
  const { term } = all.status(leader)
  const transfer = all.node(others[0]).admin.transferLeadership(leader)
  await expect(all.world.answer(transfer)).rejects.toThrow('did not take over')
  expect(all.status(leader)).toMatchObject({ role: 'follower', term })
})

test('a leader that cannot apply gives up leadership', async () => {
  const all = new StallingCluster('raft')
  const { leader, others } = await all.form()
  all.hung.set(leader, /state/)
  expect(await all.write(all.node(others[0]).store, 3_000, 'x'.repeat(40_000))).toBeLessThan(3_000)
  expect(all.status(leader)).toMatchObject({
    role: 'follower',
    waiting: expect.stringContaining('applying is stalled'),
  })
})

test('a leader whose event loop runs just often enough for heartbeats gives up leadership', async () => {
  const all = new StallingCluster('raft')
  const { leader } = await all.form()
  for (let turn = 0; turn < 9; turn++) {
    all.world.pause(leader)
    await all.world.run(400)
    all.world.resume(leader)
    await all.world.run(10)
    if (turn === 2) expect(all.status(leader)).toMatchObject({ role: 'leader', ready: true })
  }
  expect(all.status(leader)).toMatchObject({ role: 'follower', waiting: expect.stringContaining('event loop') })
})

test('members elect a leader although every sync takes longer than the election timeout', async () => {
  const all = new StallingCluster('raft')
  const { leader } = await all.form()
  for (const name of all.world.names) all.syncMs.set(name, 1_200)
  all.world.crash(leader)
  expect(await all.world.until(() => all.world.leader() !== undefined, 10_000)).toBe(true)
})

test('a slow leader that the majority needs keeps its place', async () => {
  const all = new StallingCluster('raft')
  const { leader, others } = await all.form()
  all.world.crash(others[0])
  all.syncMs.set(leader, 2_000)
  await all.write(all.node(others[1]).store, 8_000)
  expect(all.status(leader)).toMatchObject({ role: 'leader', ready: true })
})

test('a single node says that its disk hangs, keeps its clients, and answers when the disk is back', async () => {
  const all = new StallingCluster('raft', 1)
  await all.form()
  const client = await all.clientAt('n1')
  all.hung.set('n1', anyPath)
  const put = client.store.put('key', 'value', { timeoutMs: 30_000 })
  await all.world.run(11_000)
  const status = await all.world.answer(client.admin.status())
  expect(status).toMatchObject({ role: 'leader', ready: false })
  expect(status.pendingWriteMs).toBeGreaterThan(10_000)
  await all.world.answer(all.node('n1').ready({ timeoutMs: 100 }))
  all.hung.clear()
  await all.world.answer(put, 500)
})
