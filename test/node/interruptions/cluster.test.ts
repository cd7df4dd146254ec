/** Calls that never end, or that are slow on some members, in virtual clusters. */
import { describe, expect, test } from 'vitest'
import { interrupted, started } from './world.ts'

describe.each([
  ['raft', 3],
  ['bft', 4],
] as const)('on %s', (consensus, size) => {
  const last = `n${size}`

  test.each([1, size - 1])('slow members run a call again that %i of the members completed', async (fast) => {
    const { all, call, durationMs, expectConverged, isCounted } = await started(consensus, size)
    for (const [at, name] of all.names.toReversed().entries()) durationMs[name] = at < fast ? 4_000 : 6_000
    expect(await all.answer(call())).toBe('counted')
    await expectConverged()
    expect(await isCounted()).toBe(true)
  })

  test.each([1, size])('a call that %i members answered before a crash is not skipped in the replay', async (count) => {
    const { all, call, durationMs, expectConverged, isCounted, lines } = await started(consensus, count)
    for (const name of all.names) durationMs[name] = 1
    expect(await all.answer(call())).toBe('counted')
    for (const name of all.names) durationMs[name] = 6_000
    for (const name of all.names) all.restart(name)
    await expectConverged()
    expect(await isCounted()).toBe(true)
    expect(lines.join()).toContain('again with more time')
  })

  test('members that have restarted earlier still skip a new call by themselves', async () => {
    const { all, call, expectConverged } = await started(consensus, size)
    for (const name of all.names) all.restart(name)
    await expectConverged()
    expect(await all.answer(call())).toMatchObject(interrupted)
  })

  test('while a member is down only an operator skips, and that member follows when it returns', async () => {
    const { all, blockedAt, call, expectConverged, node, runs, skip } = await started(consensus, size)
    all.crash(last)
    const answer = call()
    const [index, position] = await blockedAt()
    expect(node().status().waiting).toContain(`no report from ${last}`)
    await expect(all.answer(node().admin.hash())).rejects.toMatchObject({ code: 'Unavailable' })
    await expect(all.answer(node().admin.snapshot()[Symbol.asyncIterator]().next())).rejects.toThrow('interrupted')
    await expect(all.answer(node().admin.skipCall(index, position + 1))).rejects.toMatchObject({ code: 'NotFound' })
    expect(await skip()).toBe(consensus === 'bft' ? 2 : 1)
    expect(await all.answer(answer)).toMatchObject(interrupted)
    all.start(last)
    await expectConverged()
    expect(runs.filter((name) => name === 'n1')).toHaveLength(1)
  })

  test('a member keeps its promise through a crash, even if the call would end now', async () => {
    const { all, blockedAt, call, durationMs, expectConverged, isCounted } = await started(consensus, size)
    all.isolate(last, 'cut')
    void call()
    await blockedAt()
    durationMs['n1'] = 1
    all.restart('n1')
    await blockedAt()
    all.rejoin(last)
    await expectConverged()
    expect(await isCounted()).toBe(false)
  })

  test('without flag 11 a long call completes, and an endless one waits for the operator', async () => {
    const { all, call, durationMs, expectConverged, skip } = await started(consensus, size, 10)
    const answer = call()
    await skip()
    expect(await all.answer(answer)).toMatchObject(interrupted)
    for (const name of all.names) durationMs[name] = 6_000
    expect(await all.answer(call())).toBe('counted')
    await expectConverged()
  })

  test('an operator cannot skip a call that a quorum has completed', async () => {
    const { all, blockedAt, call, durationMs, node } = await started(consensus, size)
    for (const name of all.names.slice(0, -1)) durationMs[name] = 1
    expect(await all.answer(call())).toBe('counted')
    const place = await blockedAt(last)
    await expect(all.answer(node(last).admin.skipCall(...place))).rejects.toThrow('no quorum')
  })

  test.each([1, size - 1])('%i members that never finish a call take the state of one that did', async (stuck) => {
    const { all, blockedAt, call, choose, durationMs, expectConverged, isCounted, node } = await started(
      consensus,
      size,
    )
    for (const name of all.names.slice(stuck)) durationMs[name] = 1
    void call()
    await blockedAt()
    expect(node().status().waiting).toContain(`member choose-state n${stuck + 1}`)
    await choose(last)
    await expectConverged()
    await all.run(2_000)
    expect(await isCounted()).toBe(true)
    await expect(choose(last)).rejects.toMatchObject({ code: 'InvalidArgument' })
  })
})

test('a snapshot replaces the state of a member that waits at a call', async () => {
  const { all, blockedAt, call, durationMs, expectConverged, node } = await started('raft', 3)
  Object.assign(durationMs, { n1: 1, n2: 1 })
  await all.answer(call())
  await blockedAt('n3')
  all.isolate('n3', 'cut')
  for (let at = 0; at < 60; at++) await all.answer(node().store.put(`key ${at}`, 'x'.repeat(1_000)))
  await all.run(2_000)
  all.rejoin('n3')
  await expectConverged()
})

test('root can log in while the cluster waits at a call, and nobody else can skip it', async () => {
  const { all, blockedAt, call, node } = await started('raft', 3)
  const { auth } = node()
  await all.answer(auth.userAdd('root', { password: 'a long password' }))
  await all.answer(auth.userGrantRole('root', 'root'))
  await all.answer(auth.enable())
  all.crash('n3')
  void call()
  const place = await blockedAt()
  const skipAs = async (token?: string) =>
    node()
      .as(await auth.principalOf(token))
      .admin.skipCall(...place)
  await expect(all.answer(skipAs())).rejects.toMatchObject({ code: 'UserEmpty' })
  const { token } = await all.answer(auth.authenticate('root', 'a long password'))
  expect(await all.answer(skipAs(token))).toBe(true)
})

test('a member that has completed a call which the operator skips does not go on silently', async () => {
  const { all, blockedAt, call, durationMs, lines, node } = await started('raft', 3)
  durationMs['n3'] = 1
  void call()
  const place = await blockedAt()
  expect(node().status().waiting).toContain('n3 completed it')
  expect(await all.answer(node().admin.skipCall(...place))).toBe(true)
  await all.run(5_000)
  expect(lines.find((line) => line.includes('StateDiverged'))).toContain('n3')
  expect(node().status().ready).toBe(true)
})

test('an operator frees members that each wait at another call', async () => {
  const { all, blockedAt, call, choose, durationMs, expectConverged, node } = await started('raft', 3)
  Object.assign(durationMs, { n1: 1, n2: 1 })
  for (const name of ['n3', 'n2', 'n1']) {
    durationMs[name] = Infinity
    void call()
    await blockedAt(name)
  }
  expect(await all.answer(node().admin.skipCall(...(await blockedAt())))).toBe(true)
  await choose('n1')
  await expectConverged()
})

test('a member says that it had completed a call before its restart, and still obeys a skip', async () => {
  const { all, blockedAt, call, durationMs, node, skip } = await started('raft', 1)
  durationMs['n1'] = 1
  expect(await all.answer(call())).toBe('counted')
  all.kill('n1')
  durationMs['n1'] = Infinity
  all.start('n1')
  await blockedAt()
  const { waiting } = node().status()
  await skip()
  expect(await all.answer(call('quick'))).toBe('done')
  expect(waiting).toContain('start the earlier code')
})

test('by default, a call may take longer than its caller usually waits', async () => {
  const { all, call, durationMs, expectConverged } = await started('raft', 1)
  all.member('n1').callTimeoutMs = undefined
  all.restart('n1')
  await expectConverged()
  durationMs['n1'] = 25_000
  expect(await all.answer(call())).toBe('counted')
})
