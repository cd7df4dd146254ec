/** Scheduled backups of whole clusters, under virtual time. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { silentMetrics } from '../../../base/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { verifyBackup } from '../../../src/disk/index.ts'
import { World } from '../world.ts'

const everyMs = 20_000
const backup = { dir: 'backups', everyMs, keep: 100, timeoutMs: 5_000 }
let world: World
let nodes: Node[]

beforeEach(() => {
  world = new World()
  nodes = []
})

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  world.stop()
})

async function form(options: NodeOptions = {}): Promise<Node[]> {
  world.usual = { consensus: 'raft', backup, tickMs: 200, ...options }
  nodes = await world.form(...(options.consensus === 'bft' ? ['a', 'b', 'c', 'd'] : ['a', 'b', 'c']))
  return nodes
}

async function alone(options: NodeOptions = {}): Promise<Node> {
  const node = await world.open('a', { consensus: 'raft', backup, tickMs: 200, ...options })
  nodes.push(node)
  await node.ready()
  return node
}

const lastOf = (node: Node) => node.status().backup?.last
const filesOf = (name: string) =>
  world
    .disk(name)
    .list('backups')
    .then((names) => names.filter((one) => !one.startsWith('.order-')))
const allFiles = async () => (await Promise.all([...world.disks.keys()].map(filesOf))).flat()

/** Waits for a good backup after the present one; fails after three intervals. */
async function nextBackup(node: Node) {
  const before = lastOf(node)?.timeMs
  const untilMs = world.time.monotonicMs() + 3 * everyMs
  await world.until(() => lastOf(node)?.timeMs !== before || world.time.monotonicMs() > untilMs)
  expect(lastOf(node)?.timeMs).not.toBe(before)
  return lastOf(node)
}

/** Makes files in the folder of a member fail or hang. */
function breakFolder(name: string, fault: () => Promise<never>): void {
  const disk = world.disk(name)
  const open = disk.open.bind(disk)
  disk.open = (path, options) => (path.startsWith('backups/') ? fault() : open(path, options))
}

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  test('one member makes each backup, and another goes on when that one has ended', async () => {
    const [a] = await form({ consensus })
    await nextBackup(a)
    await nextBackup(a)
    const { member, timeMs } = await nextBackup(a)
    expect(timeMs % everyMs).toBeLessThan(2_000)
    expect(await allFiles()).toHaveLength(3)

    const survivor = nodes.find((node) => node.status().name !== member)
    await nodes.find((node) => node.status().name === member).close({ transfer: false })
    const { revision } = await survivor.store.put('k', 'v')
    const next = await nextBackup(survivor)
    expect(next.member).not.toBe(member)
    const info = await verifyBackup(world.disk(next.member), `backups/${next.file}`)
    expect(info.revision).toBeGreaterThanOrEqual(revision)
    expect(await allFiles()).toHaveLength(4)
  })
})

test('a maker whose disk hangs reports a failure at the time limit, and another member makes that backup', async () => {
  const [a] = await form()
  const first = await nextBackup(a)
  breakFolder(first.member, () => new Promise(() => undefined))
  const failures = new Set()
  await world.until(() => {
    failures.add(a.status().backup.failure?.reason)
    return lastOf(a).timeMs !== first.timeMs
  })
  expect(failures).toContain('the backup has taken more than 5000 ms')
  expect(a.status().backup).toEqual({ last: expect.not.objectContaining({ member: first.member }), isOverdue: false })
  expect(await filesOf(first.member)).toEqual([first.file])
})

test('a member that is cut off makes no backup of its old state', async () => {
  const [a] = await form()
  const { member, file } = await nextBackup(a)
  const others = ['a', 'b', 'c'].filter((name) => name !== member)
  for (const other of others) world.network.partition(member, other, 'blackhole')
  const survivor = nodes.find((node) => node.status().name !== member)
  await nextBackup(survivor)
  await nextBackup(survivor)
  expect(await filesOf(member)).toEqual([file])
})

test('times that were missed are made up by one backup, and a restart alone makes none', async () => {
  const eachMinute = { backup: { ...backup, everyMs: undefined, cron: '* * * * *' } }
  let node = await alone(eachMinute)
  await nextBackup(node)
  await nextBackup(node)
  await node.close()
  node = await alone(eachMinute)
  await world.pass(5_000)
  expect(await filesOf('a')).toHaveLength(2)
  await node.close()
  await world.pass(180_000)
  await alone(eachMinute)
  await world.pass(5_000)
  expect(await filesOf('a')).toHaveLength(3)
})

test('backups go on while the quota refuses data', async () => {
  const node = await alone({ backup: undefined })
  await node.store.put('k', 'v')
  await node.admin.configure({ quotaKeys: 1 })
  await expect(node.store.put('other', 'v')).rejects.toThrow('quota')
  await node.close()
  expect(await nextBackup(await alone())).toMatchObject({ member: 'a' })
})

test('failing backups show in status and metrics until the schedule is removed', async () => {
  const seen = new Map()
  const metrics = { ...silentMetrics, set: (name, value) => seen.set(name, value), add: (name) => seen.set(name, 1) }
  const node = await alone({ metrics })
  await nextBackup(node)
  breakFolder('a', () => Promise.reject(new Error('a private path')))
  await world.pass(2 * everyMs)
  expect(node.status().backup).toMatchObject({ isOverdue: true, failure: { reason: 'an unexpected error' } })
  expect(Object.fromEntries(seen)).toMatchObject({ nitrostate_backup_overdue: 1, nitrostate_backup_failures_total: 1 })
  expect(seen.get('nitrostate_backup_scheduled')).toBe(1)

  await node.close()
  const without = await alone({ metrics, backup: undefined })
  await world.pass(2_000)
  expect(Object.keys(without.status().backup)).toEqual(['last'])
  expect(seen.get('nitrostate_backup_overdue')).toBe(0)
  expect(seen.get('nitrostate_backup_scheduled')).toBe(0)
  expect(seen.get('nitrostate_backup_age_seconds')).toBeGreaterThanOrEqual(40)
})

test('a member whose clock is a day ahead neither stops the backups nor floods the folders', async () => {
  const { time } = world
  world.clocks.set('c', { monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + 86_400_000 })
  const [a, , c] = await form()
  await world.pass(3 * everyMs)
  expect((await allFiles()).length).toBeLessThanOrEqual(7)
  await world.until(() => lastOf(a).member === 'c')
  await c.close()
  expect((await nextBackup(a)).timeMs).toBeLessThanOrEqual(time.wallMs())
})

test.each([
  [{}, 'dir is missing'],
  [{ dir: 'b', kep: 3 }, 'kep'],
  [{ dir: 'b', keep: 0 }, 'keep is 0'],
  [{ dir: 'b', everyMs: 1000, cron: '* * * * *' }, 'not both'],
  [{ dir: 'b', cron: '61 * * * *' }, 'cron "61 * * * *"'],
  [{ dir: 'b', cron: '0 0 31 2 *' }, 'no time in the future'],
  [{ dir: 'b', continuousMs: 10 }, 'continuousMs is 10'],
  [{ dir: 'b', command: 'true', ship() {} }, 'command or ship'],
  [{ dir: 'b', encryptTo: [] }, 'give 1 to 16 public keys'],
  [{ dir: 'b', encryptTo: ['age1nope'] }, 'is not a public key'],
])('the option %j is refused', async (options, message) => {
  await expect(openNode({ backup: options })).rejects.toThrow(message)
})
