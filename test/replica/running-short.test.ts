/** Members of a virtual cluster that run short of memory or disk: their reports, their suspension and their return. */
import { afterEach, assert, describe, expect, test, vi } from 'vitest'
import type { Node } from '../../src/node/index.ts'
import { Baseline } from '../../src/replica/upgrade/baseline.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import type { Cluster } from '../simulator/cluster/cluster.ts'

let all: Cluster
let lines: string[]

afterEach(() => assert.deepEqual(all.violations.found, []))

const node = (name: string) => all.node(name) as Node
const put = (name: string, key = 'k', value = 'v') => all.answer(node(name).store.put(key, value))
const shortages = async (name: string) => (await all.answer(node(name).admin.usage())).shortages
const isSuspended = (name: string) => JSON.stringify(node(name).status()).includes('is suspended')
const converges = () => all.until(() => all.converged(), 60_000)

/** Sets the percentage of each member's heap that is used by something other than keys. */
async function useHeap(names: readonly string[], percent: number) {
  for (const name of names)
    Object.assign(all.member(name).memory, { capacityBytes: 100, foreignBytes: percent, bytesPerKey: 0 })
  await all.run(1_000)
}

async function deleteAndCompact(name: string) {
  await all.answer(node(name).store.deleteRange({ prefix: 'k' }))
  await all.answer(node(name).store.compact((await put(name)).revision))
}

/** Gives each member a small disk, and lets another program take every byte that is or becomes free. */
async function takeAllRoom() {
  for (const name of all.names) all.member(name).disk.space.capacityBytes = 4 << 20
  await all.run(2_000)
  for (const name of all.names) all.member(name).disk.space.foreignBytes = 4 << 20
}

async function startCluster(
  consensus: 'raft' | 'bft',
  size: number,
  prepare?: (first: ReturnType<Cluster['member']>) => unknown,
) {
  lines = []
  all = cluster(size, { seed: 1, consensus, log: (line) => lines.push(line) })
  prepare?.(all.member('n1'))
  all.startAll()
  await all.run(2_000)
  if (consensus === 'raft' && all.leader() !== 'n1')
    await all.answer(node(all.leader() as string).admin.transferLeadership('n1'))
  await put('n1')
}

describe.each([
  ['raft', 3],
  ['bft', 4],
] as const)('on %s', (consensus, members) => {
  const start = (size: number = members, prepare?) => startCluster(consensus, size, prepare)

  test('one short member stops nothing, two stop growth, and the refusal ends by itself', async () => {
    await start()
    await useHeap(['n2'], 60)
    expect(await shortages('n1')).toEqual([{ member: 'n2', resource: 'memory', blocksGrowth: false }])
    await put('n2')
    await useHeap(['n3'], 60)
    await all.run(20_000)
    await expect(put('n1')).rejects.toMatchObject({ code: 'NoSpace', details: { resource: 'memory' } })
    await useHeap(['n2', 'n3'], 10)
    expect(await shortages('n1')).toEqual([])
  })

  test('the report of a member that is gone lapses, and one that restarts with room withdraws its own', async () => {
    await start()
    await useHeap(['n2'], 60)
    all.kill('n2')
    await useHeap(['n2'], 10)
    all.start('n2')
    await all.run(3_000)
    expect(await shortages('n1')).toEqual([])
    await useHeap(['n2'], 60)
    all.kill('n2')
    await all.run(17_000)
    expect(await shortages('n1')).toEqual([])
  })

  test('while the baseline is off, a short member only warns', async () => {
    await start(members)
    await converges()
    using _ = vi.spyOn(Baseline.prototype, 'isHolding', 'get').mockReturnValue(true)
    const { commitIndex } = node('n1').status()
    await useHeap(all.names, 60)
    expect(node('n1').status().commitIndex).toBe(commitIndex)
    expect(lines.filter((line) => /short of memory.*max-old-space-size/.test(line))).toHaveLength(members)
  })

  test('a full member takes no entries, stays reported, holds back no log, and resumes when it has room', async () => {
    await start()
    await useHeap(['n1'], 70)
    const { lastIndex } = node('n1').status()
    for (let at = 0; at < 100; at++) await put('n2', `k${at}`)
    await expect(put('n1')).rejects.toThrow(/suspended for lack of memory/)
    await all.run(10_000)
    expect(node('n1').status()).toMatchObject({ lastIndex, ready: false })
    expect(await shortages('n2')).toEqual([{ member: 'n1', resource: 'memory', blocksGrowth: false }])
    if (consensus === 'raft') expect(node('n2').status().firstIndex).toBeGreaterThan(lastIndex)
    expect(lines.filter((line) => line.includes('sending a snapshot'))).toEqual([])
    await useHeap(['n1'], 10)
    expect(await converges()).toBe(true)
    expect(await shortages('n1')).toEqual([])
  })

  test.each(['memory', 'disk'])(
    'a member with too little %s survives a restart, and returns after deletes',
    async (resource) => {
      await start(members, ({ disk, memory }) => {
        if (resource === 'memory') memory.capacityBytes = 8_000
        else disk.space.capacityBytes = 1 << 20
      })
      for (let at = 0; at < 130; at++) await put('n2', `k${at}`, 'v'.repeat(8_000))
      expect(isSuspended('n1')).toBe(true)
      all.kill('n1')
      all.start('n1')
      await all.run(5_000)
      await deleteAndCompact('n2')
      expect(await converges()).toBe(true)
      expect(all.member('n1').lives).toBe(2)
    },
  )

  test('a suspended member takes part again when the cluster needs it, and stops growth', async () => {
    await start()
    await useHeap(['n1'], 70)
    expect(isSuspended('n1')).toBe(true)
    for (let at = 0; at < 30; at++) await put('n2', `k${at}`)
    all.kill('n3')
    await all.run(10_000)
    await expect(put('n2')).rejects.toMatchObject({ code: 'NoSpace', details: { member: 'n1' } })
    expect(await all.answer(node('n2').store.delete('k'))).toMatchObject({ deleted: 1 })
  })

  test.each([1, members])('%i members without any room wait for some, and lose nothing', async (size) => {
    await start(size)
    await takeAllRoom()
    const writes = Array.from({ length: 40 }, (_, at) =>
      node('n1')
        .store.put(`k${at}`, 'v'.repeat(2_000), { timeoutMs: 60_000 })
        .then(
          () => [`k${at}`],
          () => [],
        ),
    )
    await all.run(15_000)
    expect(node('n1').status()).toMatchObject({ ready: false, waiting: expect.stringContaining('a write waits') })
    expect(await all.answer(node('n1').store.get('k', { consistency: 'committed' }))).toBeDefined()
    for (const name of all.names) all.member(name).disk.space.foreignBytes = 0
    const written = (await all.answer(Promise.all(writes))).flat()
    await all.run(10_000)
    await put('n1', 'last')
    expect(all.names.map((name) => [all.member(name).lives, node(name).status().ready])).toEqual(
      all.names.map(() => [1, true]),
    )
    await all.run(1_000)
    for (const name of all.names) all.crash(name)
    all.startAll()
    expect(await converges()).toBe(true)
    for (const key of [...written, 'last']) expect(await all.answer(node('n1').store.get(key))).toBeDefined()
  })

  test('a member whose flush waits for room takes deletes, and can be closed', async () => {
    await start(1)
    await takeAllRoom()
    await all.run(3_000)
    expect(node('n1').status().waiting).toContain('a write waits')
    // The tiny file of votes of a virtual BFT member is full by now.
    if (consensus === 'raft') expect(await all.answer(node('n1').store.delete('k'))).toMatchObject({ deleted: 1 })
    const { stopped } = node('n1')
    all.stop('n1')
    expect(await all.answer(stopped)).toBeUndefined()
  })

  test.each([1, members])('deletes get through when all of %i members become full at once', async (size) => {
    await start(size)
    await useHeap(all.names, 90)
    await all.run(3_000)
    await expect(put('n1')).rejects.toMatchObject({ code: 'NoSpace' })
    expect(await all.answer(node('n1').store.delete('k'))).toMatchObject({ deleted: 1 })
  })
})

test('a suspended member can be removed, but does not count when another one is', async () => {
  await startCluster('raft', 3)
  await useHeap(['n3'], 70)
  await expect(all.answer(node('n1').admin.removeMember('n2'))).rejects.toMatchObject({
    code: 'UnsafeMembershipChange',
  })
  all.release('n3')
  await all.answer(node('n1').admin.removeMember('n3'))
  await all.run(17_000)
  expect(await shortages('n1')).toEqual([])
})

test('a full member of six on BFT is not suspended while another is down, since a quorum has five', async () => {
  await startCluster('bft', 6)
  all.kill('n6')
  await useHeap(['n3'], 70)
  expect(isSuspended('n3')).toBe(false)
  expect(await shortages('n1')).toEqual([{ member: 'n3', resource: 'memory', blocksGrowth: true }])
})

test('on bft, a suspended member returns and stops growth if a connected liar does not vote', async () => {
  all = cluster(4, { seed: 1, consensus: 'bft', liars: { n4: 'silent' } })
  all.startAll()
  await converges()
  await put('n2')
  await useHeap(['n1'], 70)
  expect(isSuspended('n1')).toBe(true)
  await all.answer(node('n2').store.delete('k'))
  await all.run(5_000)
  expect(isSuspended('n1')).toBe(false)
  expect(await shortages('n2')).toEqual([{ member: 'n1', resource: 'memory', blocksGrowth: true }])
})
