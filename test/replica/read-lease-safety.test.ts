/** Each test builds the order of events in which one rule of read leases (ADR 0118) is needed. */
import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { readLeasesFlag } from '../../execution/index.ts'
import { leasing } from './leasing.ts'

const unanswered = /^(?:Timeout|Unavailable)$/
const uncovered = (world) => world.violations.all.filter(({ property }) => property === 'leases cover commits')
const orderingOf = (world, name) => world.node(name).replica.group.ordering

/** Changes the messages that a member's core gets, or holds them back with undefined. The result ends that, and delivers those. */
function intercept(world, name, change) {
  const { driver } = orderingOf(world, name)
  const receive = driver.receive.bind(driver)
  const held = []
  driver.receive = (message) => {
    const changed = change(message)
    if (changed === undefined) held.push(message)
    else receive(changed)
  }
  return () => {
    driver.receive = receive
    for (const message of held) receive(message)
  }
}

const without = (type) => (message) => (message.type === type ? undefined : message)

/** The member gets later entries, but does not learn that they are committed. */
function hideCommits(world, name) {
  const { commitIndex } = orderingOf(world, name)
  return intercept(world, name, (message) => ({ ...message, commit: Math.min(message.commit, commitIndex) }))
}

async function addLearner(world, leader) {
  await world.answer(world.node(leader).admin.addMember('n4', 'n4:7400', { learner: true }))
  world.add('n4')
  world.start('n4')
  expect(await world.until(() => world.node('n4')?.status().keys > 0, 20_000)).toBe(true)
}

test('a read waits for a write that was committed between the request for a lease and its grant', async () => {
  const { world, leader, holder, put, get, holders } = await leasing()
  const deliverEntries = intercept(world, holder, without('MsgApp'))
  const passBarrier = intercept(world, leader, without('MsgHeartbeatResp'))
  void get(holder)
  await world.run(10)
  await put('new')
  passBarrier()
  await world.run(10)
  expect(holders(holder)).toEqual([holder])
  const reading = get(holder)
  await world.run(10)
  deliverEntries()
  expect(await world.answer(reading)).toBe('new')
})

test('a read waits for an entry that the holder has acknowledged, although it has not heard of the commit', async () => {
  const { world, holder, put, get, read } = await leasing()
  await read(holder)
  world.network.delay(world.leader(), holder, 15)
  await put('new')
  expect(await world.answer(get(holder))).toBe('new')
})

test('a read does not wait for entries that leave its key alone, but for one that changes or ends it', async () => {
  const { world, leader, holder, put, get, read } = await leasing()
  const { store } = world.node(leader)
  /** Commits a write of which the holder hears no commit, and tells what a read then gets within a millisecond, and at last. */
  const readAfter = async (write) => {
    await read(holder)
    const showCommits = hideCommits(world, holder)
    const passBarrier = intercept(world, holder, without('MsgReadIndexResp'))
    await world.answer(write())
    let early = 'nothing'
    const reading = get(holder).then((value) => (early = value))
    await world.run(1)
    const atOnce = early
    passBarrier()
    showCommits()
    return [atOnce, await world.answer(reading)]
  }
  await world.answer(store.put('other', 'opens the session'))
  expect(await readAfter(() => store.put('other', 'value'))).toEqual(['old', 'old'])
  expect(await readAfter(() => store.put('k', 'new'))).toEqual(['nothing', 'new'])
  expect(await readAfter(() => store.deleteRange({ prefix: 'k' }))).toEqual(['nothing', undefined])
  await put('old')
  await world.answer(store.put('k', 'expires', { ttlMs: 5_000 }))
  await read(holder, 4_500)
  const expiry = async () => {
    while ((await store.get('k')) !== undefined);
  }
  expect(await readAfter(expiry)).toEqual(['nothing', undefined])
})

test('entries of an earlier term tell nothing about a key, since the leader may have committed others in their place', async () => {
  const { world, leader, other, put, cut } = await leasing()
  const { core, readLeases } = orderingOf(world, leader)
  cut(leader)
  for (let entry = 0; entry < 5; entry++) {
    world
      .node(leader)
      .store.put('other', 'never committed')
      .catch(() => {})
    await world.run(5)
  }
  expect(await world.until(() => world.node(other).status().term > core.term, 5_000)).toBe(true)
  await put('new', other)
  intercept(world, leader, without('MsgApp'))
  world.heal()
  expect(await world.until(() => core.term > core.lastTerm && core.lead !== 0, 5_000)).toBe(true)
  expect(core.lastIndex).toBeGreaterThanOrEqual(orderingOf(world, other).commitIndex)
  expect(readLeases.isUnchangedUpTo(utf8('k'), core.lastIndex)).toBe(false)
})

test('a holder whose links break delays one write by at most 225 ms, and does not answer with the old value after it', async () => {
  const { world, leader, holder, put, get, read, timed, cut } = await leasing()
  const usualMs = await timed(() => put('old'))
  await read(holder)
  cut(holder)
  expect(await timed(() => put('new'))).toBeLessThan(225 + usualMs)
  expect(await world.answer(get(holder))).toMatch(unanswered)
  expect(await timed(() => put('next'))).toBeLessThan(50)
  expect(world.node(leader).status().readLeases.waitedMs).toBeGreaterThan(140)
})

test('a lease ends in a sleep of the machine, although the monotonic clock stands still', async () => {
  const { world, holder, put, get, read, cut } = await leasing()
  await read(holder)
  cut(holder)
  world.member(holder).process.sleep()
  await put('new')
  world.resume(holder)
  expect(await world.answer(get(holder))).toMatch(unanswered)
})

test('a lease counts from the sending of its request, however late the grant arrives', async () => {
  const { world, leader, holder, get, holders, cut } = await leasing()
  world.network.delay(leader, holder, 110)
  void get(holder)
  await world.run(500)
  expect(await world.until(() => holders(holder).length > 0, 300)).toBe(true)
  cut(holder)
  await world.run(45)
  expect(holders(holder)).toEqual([])
})

test('a leader that is cut off loses its own lease before it notices anything', async () => {
  const { world, leader, read, holders, cut } = await leasing()
  await read(leader)
  expect(holders(leader)).toEqual([leader])
  cut(leader)
  await world.run(160)
  expect(world.node(leader).status()).toMatchObject({ role: 'leader', readLeases: { holders: [] } })
})

test('a holder whose disk hangs gets no further lease, so that only one write waits for it', async () => {
  const { world, holder, put, read, timed } = await leasing()
  await read(holder)
  world.hangDisk(holder)
  expect(await timed(() => put('new'))).toBeGreaterThan(150)
  expect(await timed(() => put('next'))).toBeLessThan(60)
})

test('a new leader waits out the lease of a member that it does not hear', async () => {
  const { world, leader, holder, other, put, get, read, cut } = await leasing()
  await read(holder)
  cut(holder)
  await world.answer(world.node(leader).admin.transferLeadership(other))
  await put('new', other)
  expect(await world.answer(get(holder))).toMatch(unanswered)
})

test('a new leader does not wait for a member that it has heard, since a lease ends with its term', async () => {
  const { world, leader, holder, other, put, get, read, timed, cut } = await leasing()
  await put('old', other)
  await read(holder)
  orderingOf(world, other).readLeases.receive = () => undefined
  await world.answer(world.node(leader).admin.transferLeadership(other))
  expect(await timed(() => put('old', other))).toBeLessThan(50)
  await world.run(10)
  cut(holder)
  await put('new', other)
  expect(await world.answer(get(holder))).toMatch(unanswered)
})

test('a new leader waits out the lease of a member whose admission it has not applied', async () => {
  const { world, leader, other, put, get, read, holders, cut } = await leasing()
  await put('old', other)
  await world.run(100)
  hideCommits(world, other)
  await addLearner(world, leader)
  await read('n4')
  expect(holders()).toEqual(['n4'])
  cut('n4')
  await world.answer(world.node(leader).admin.transferLeadership(other))
  await put('new', other)
  expect(await world.answer(get('n4'))).toMatch(unanswered)
  expect(world.violations.found).toEqual([])
})

test('a read that waits for the removal of its member fails, since that member misses all later writes', async () => {
  const { world, leader, settle, put, get, read, holders } = await leasing()
  await addLearner(world, leader)
  await settle()
  await read('n4')
  const { core, driver } = orderingOf(world, 'n4')
  const removal = core.lastIndex + 1
  const showCommits = hideCommits(world, 'n4')
  await world.answer(world.node(leader).admin.removeMember('n4'))
  await put('new')
  expect([holders('n4'), core.lastIndex]).toEqual([['n4'], removal])
  const reading = get('n4')
  await world.run(1)
  showCommits()
  core.raft.log.commitTo(removal)
  driver.wake()
  expect(await world.answer(reading)).toMatch(/^(?:Closed|Removed)$/)
  expect(uncovered(world)).toEqual([])
})

const flagsUpTo = readLeasesFlag - 1

/** All members have been updated, and the flag is still off. */
async function updated(options = {}) {
  const cluster = await leasing({ flagsUpTo, ...options })
  const { world, settle } = cluster
  for (const name of world.names) {
    world.member(name).flagsUpTo = undefined
    world.restart(name)
    await settle()
  }
  return cluster
}

test('a new leader waits out a lease although it has not applied the activation', async () => {
  const { world, put, get, read, holders, cut } = await updated()
  const leader = world.leader()
  const [holder, next] = world.names.filter((name) => name !== leader)
  hideCommits(world, next)
  await world.answer(world.node(leader).admin.finishUpgrade())
  await read(holder)
  expect(holders(leader)).toEqual([holder])
  cut(holder)
  await world.answer(world.node(leader).admin.transferLeadership(next))
  await put('new', next)
  expect(await world.answer(get(holder))).toMatch(unanswered)
  expect(uncovered(world)).toEqual([])
})

test('a member that is rolled back during the activation gets no vote while a lease may last', async () => {
  const { world, read, holders, cut } = await updated({ tickMs: 10, electionTimeoutMs: 50 })
  const leader = world.leader()
  const [older, voter] = world.names.filter((name) => name !== leader)
  // One member stores the activation without learning of its commit. The other only confirms the leader's barriers.
  hideCommits(world, older)
  intercept(world, voter, (message) => (message.type === 'MsgApp' && message.term === term ? undefined : message))
  const { term } = world.node(leader).status()
  await world.answer(world.node(leader).admin.finishUpgrade())
  world.partition(older, leader)
  world.member(older).flagsUpTo = flagsUpTo
  world.restart(older)
  await read(leader, 1_500)
  expect(holders(leader)).toEqual([leader])
  cut(leader)
  // The voter has forgotten its leader, as after a restart, and the timer of the other may fire at any moment.
  orderingOf(world, voter).core.forgetLeader()
  const campaigns = () => {
    const { core, driver } = orderingOf(world, older)
    if (core.term === term) core.campaign()
    driver.wake()
  }
  for (let ms = 0; ms < 100; ms += 5) {
    campaigns()
    await world.run(5)
  }
  expect(await world.until(() => orderingOf(world, voter).core.lead === orderingOf(world, older).selfId, 2_000)).toBe(
    true,
  )
  await world.run(20)
  expect(uncovered(world)).toEqual([])
})
