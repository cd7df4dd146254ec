/** Time in which a cluster does not run counts for expiring keys, and not for granted leases. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { restoreSnapshot } from '../../src/node/index.ts'
import { saveBackup } from '../../src/disk/index.ts'
import { withoutClock } from '../support/restoring.ts'
import { World } from './world.ts'

const hourMs = 3_600_000
let world
let nodes
/** By how much the clocks of a node are ahead. */
let ahead

async function form(count, options = {}) {
  const names = ['a', 'b', 'c', 'd'].slice(0, count)
  world.usual = { ...world.usual, ...options }
  nodes = await world.form(...names)
  return nodes.at(-1)
}

/** Stops all members, and starts them again after a time that each reads from its own clock. */
async function stopFor(...byMember) {
  await Promise.all(nodes.map((node) => node.close()))
  nodes.forEach((node, at) => (ahead[node.status().name].wallMs += byMember[at] ?? byMember[0]))
  return form(nodes.length)
}

const minutesLeft = async (name) => Math.round((await nodes.at(-1).store.timeToLive(name)) / 60_000)

beforeEach(() => {
  world = new World()
  ahead = {}
  for (const name of 'abcdefgh') {
    const own = (ahead[name] = { wallMs: 0, monotonicMs: 0 })
    world.clocks.set(name, {
      wallMs: () => Date.UTC(2030, 0) + world.time.wallMs() + own.wallMs,
      monotonicMs: () => world.time.monotonicMs() + own.monotonicMs,
    })
  }
})
afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

describe.each([
  ['raft', 1],
  ['raft', 3],
  ['bft', 4],
])('on %s with %d members', (consensus, count) => {
  /** On BFT no member can order the others to count before they answer. */
  const counted = () => (consensus === 'bft' ? world.pass(2_000) : undefined)

  test('a stop ends the keys and windows that it outlasts, shortens the others, and leaves granted leases alone', async () => {
    const before = await form(count, { consensus })
    await world.pass(3_000)
    const { id } = await before.leases.grant({ ttlMs: 600_000 })
    await before.store.put('leased', '', { lease: id })
    await before.store.put('link', '', { ttlMs: 600_000 })
    await before.store.put('long', '', { ttlMs: 3 * hourMs })
    await before.store.add('window', 5, { ttlMs: 600_000 })

    const { store } = await stopFor(hourMs)
    await counted()
    expect(await store.get('link')).toBeUndefined()
    expect((await store.add('window', 1, { ttlMs: 600_000 })).value).toBe(1)
    expect([await minutesLeft('long'), await minutesLeft('leased'), await minutesLeft('window')]).toEqual([120, 10, 10])
  })

  test('each stop counts once, and not for a key that is written straight after it', async () => {
    const before = await form(count, { consensus })
    await world.pass(3_000)
    await before.store.put('long', '', { ttlMs: 3 * hourMs })
    await (await stopFor(hourMs)).store.put('new', '', { ttlMs: 1.5 * hourMs })
    await stopFor(0)
    await counted()
    expect([await minutesLeft('long'), await minutesLeft('new')]).toEqual([120, 90])
    await stopFor(hourMs)
    await counted()
    expect([await minutesLeft('long'), await minutesLeft('new')]).toEqual([60, 30])
  })

  test('a write that waits for the members to start neither hides the stop nor is ended by it', async () => {
    const before = await form(count, { consensus })
    await world.pass(3_000)
    await before.store.put('link', '', { ttlMs: 600_000 })
    await Promise.all(nodes.map((node) => node.close()))
    for (const own of Object.values(ahead)) own.wallMs = hourMs
    const writing = nodes.map(async (old, at) => {
      nodes[at] = await world.open(old.status().name)
      await nodes[at].store.put(`new/${at}`, '', { ttlMs: 600_000 })
    })
    await Promise.all(writing)
    await world.pass(3_000)
    const { entries } = await nodes[0].store.range({ prefix: '' })
    expect(entries.map((entry) => entry.keyText())).toEqual(nodes.map((_, at) => `new/${at}`))
  })

  test('a clock that was set back gives no time back', async () => {
    const before = await form(count, { consensus })
    await world.pass(3_000)
    await before.store.put('long', '', { ttlMs: hourMs })
    await stopFor(-hourMs)
    await counted()
    expect(await minutesLeft('long')).toBe(60)
  })

  test('the time that a backup lay counts after its restore', async () => {
    const before = await form(count, { consensus })
    await world.pass(3_000)
    await before.store.put('link', '', { ttlMs: 600_000 })
    await before.store.put('long', '', { ttlMs: 3 * hourMs })
    const names = ['e', 'f', 'g', 'h'].slice(0, count)
    const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
    for (const name of names) {
      const files = world.disk(name)
      await files.makeDirectory('backups')
      await saveBackup(files, 'backups/1', before.admin.snapshot(), {})
      await restoreSnapshot({
        ...withoutClock,
        files,
        file: 'backups/1',
        dataDir: 'data',
        name,
        listen: `${name}:1`,
        peers,
      })
      ahead[name].wallMs = hourMs
    }
    await Promise.all(nodes.map((node) => node.close()))
    nodes = await Promise.all(names.map((name) => world.open(name, { peers })))
    await nodes[0].store.put('new', '', { ttlMs: 600_000 })
    await counted()
    expect(await minutesLeft('new')).toBe(10)
    expect([await nodes[0].store.get('link'), await minutesLeft('long')]).toEqual([undefined, 120])
  })
})

test.each([0, 1, 2])('one fast clock of three ends no key, at member %d', async (fast) => {
  const { store } = await form(3, { consensus: 'raft' })
  await store.put('link', '', { ttlMs: 600_000 })
  for (let stops = 0; stops < 3; stops++) await stopFor(...[0, 1, 2].map((at) => (at === fast ? hourMs : 0)))
  expect(await minutesLeft('link')).toBe(10)
})

test('a leader with a slow clock is replaced without any key ending early', async () => {
  await form(3, { consensus: 'raft' })
  const leader = nodes.find((node) => node.status().role === 'leader')
  ahead[leader.status().name].wallMs = -hourMs
  await leader.store.put('link', '', { ttlMs: 600_000 })
  await world.pass(500)
  await leader.close()
  nodes = nodes.filter((node) => node !== leader)
  expect(await minutesLeft('link')).toBe(10)
})

test('a step of the wall clock while the node runs ends no key', async () => {
  const { store } = await form(1, { consensus: 'raft' })
  await store.put('link', '', { ttlMs: 600_000 })
  ahead.a.wallMs = hourMs
  await world.pass(1_000)
  expect(await minutesLeft('link')).toBe(10)
})

test('the pause of a single node counts', async () => {
  const { store } = await form(1, { consensus: 'raft' })
  await store.put('link', '', { ttlMs: 600_000 })
  Object.assign(ahead.a, { wallMs: hourMs, monotonicMs: hourMs })
  expect(await store.get('link')).toBeUndefined()
})

test('the first read sees none of more keys than one entry can delete', async () => {
  const { store } = await form(3, { consensus: 'raft' })
  await Promise.all(Array.from({ length: 2000 }, (_, at) => store.put(`links/${at}`, '', { ttlMs: 600_000 })))
  await Promise.all(nodes.map((node) => node.close()))
  for (const own of Object.values(ahead)) own.wallMs = hourMs
  nodes = await Promise.all(['a', 'b', 'c'].map((name) => world.open(name)))
  const counts = nodes.map(async (node) => (await node.store.range({ prefix: 'links/', countOnly: true })).count)
  expect(await Promise.all(counts)).toEqual([0, 0, 0])
})

test('nothing is counted while the way back to the previous release is open', async () => {
  const { store } = await form(1, { consensus: 'raft', flagsUpTo: 26 })
  await store.put('link', '', { ttlMs: 600_000 })
  world.usual = { consensus: 'raft' }
  await stopFor(hourMs)
  expect([await minutesLeft('link'), nodes[0].status().active.includes('flag 27')]).toEqual([10, false])
})
