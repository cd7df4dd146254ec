import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { NitroError, replaceFile } from '../../../base/index.ts'
import { verifyDraw } from '../../../src/draws/index.ts'
import { createDraws } from '../../../src/store/draws.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { DrawingCluster, failureOf } from './cluster.ts'

let cluster: DrawingCluster
beforeEach(() => void (cluster = new DrawingCluster()))
afterEach(() => cluster.end())

const nowMs = (): number => cluster.world.time.monotonicMs()
const namesUpTo = (count: number): string[] => Array.from({ length: count }, (_, at) => `name/${at}`)
const silence = (): Promise<never> => new Promise(() => undefined)

async function expectDrawBy(member: string, key: string, name: string): Promise<void> {
  expect(verifyDraw(key, name, await cluster.node(member).draws.draw(name))).toBe(true)
}

describe('under load', () => {
  test('names are signed by a thread that is too slow for a full batch', async () => {
    await cluster.form('a')
    const { draws } = cluster.node('a')
    await draws.key()
    let queue = Promise.resolve()
    cluster.habits.set('a', (honest) => ({
      parts: (task) =>
        (queue = queue.then(() => cluster.world.pass(200 * task.names.length))).then(() => honest.parts(task)),
    }))
    const failures = await Promise.all(namesUpTo(70).map((name) => failureOf(draws.draw(name, { timeoutMs: 30_000 }))))
    expect(new Set(failures)).toEqual(new Set(['none']))
  })

  test('callers hear that too many wait, and not that members are missing', async () => {
    await cluster.form('a')
    const { draws } = cluster.node('a')
    await draws.key()
    cluster.habits.set('a', () => ({ parts: silence }))
    const waiting = namesUpTo(10_000).map((name) => failureOf(draws.draw(name, { timeoutMs: 1000 })))
    await cluster.world.pass(300)
    expect(await failureOf(draws.draw('more', { timeoutMs: 200 }))).toBe('Overloaded: 10000 draws are already waiting')
    expect(await waiting[0]).toMatch(/^Unavailable: .*too few have signed in time; \d+ names wait at a$/)
    await Promise.all(waiting)
  })
})

test('a member that passes names on does not pause between one and the next', async () => {
  cluster.lacksPackage('c')
  await cluster.form('a', 'b', 'c')
  const { draws } = cluster.node('c')
  await draws.key()
  const startedMs = nowMs()
  for (const name of namesUpTo(4)) await draws.draw(name)
  expect(nowMs() - startedMs).toBeLessThan(500)
})

test('a node that is closed while it waits for parts leaves no timer of draws', async () => {
  await cluster.form('a', 'b')
  const { draws } = cluster.node('a')
  await draws.key()
  cluster.habits.set('b', () => ({ parts: silence }))
  const { time } = cluster.world
  const after = time.after.bind(time)
  const timers = new Set<object>()
  vi.spyOn(time, 'after').mockImplementation((ms, run) => {
    const timer = after(ms, () => (timers.delete(timer), run()))
    if (ms > 0 && new Error().stack?.includes('replica/draws/') === true) timers.add(timer)
    return { cancel: () => (timers.delete(timer), timer.cancel()) }
  })
  const failure = failureOf(draws.draw('one'))
  await cluster.world.pass(500)
  expect(timers.size).toBeGreaterThan(0)
  await cluster.stop('a')
  expect(await failure).toMatch(/^Closed/)
  expect(timers.size).toBe(0)
})

test('a holder that the others need, since one is away, deals the key to them before it is removed', async () => {
  cluster.lacksPackage('e')
  await cluster.form('a', 'b', 'c', 'd', 'e')
  const key = await cluster.node('a').draws.key()
  await cluster.stop('d')
  await cluster.world.pass(3000)
  await cluster.node('a').admin.removeMember('c')
  await cluster.stop('c')
  await expectDrawBy('a', key, 'one')
})

test('a name beyond the limit is refused in words about draws', async () => {
  await cluster.start('a', {})
  const refusal = new NitroError('LimitExceeded', '', { details: { name: 'drawNames', limit: 5 } })
  const full = { ...cluster.node('a').engine, command: () => Promise.reject(refusal) }
  expect(await failureOf(createDraws(full, cluster.world.clientPorts).draw('one'))).toBe(
    'LimitExceeded: the cluster has drawn 5 names and takes no new one; those still answer',
  )
})

describe('the file shares', () => {
  /** Gives a member a disk that fails the operations on the share file for which `isRefused` is true. */
  function troubled(name: string, isRefused: (operation: string) => boolean): void {
    const refusal = new NitroError('DiskFailed', 'no', { details: { errno: 'EIO' } })
    const delay = (operation: string, _: number, path: string): Promise<void> =>
      path.includes('shares') && isRefused(operation) ? Promise.reject(refusal) : Promise.resolve()
    cluster.world.disks.set(name, new MemoryFiles({ delay }))
  }
  const reason = "the file shares can't be read or written (EIO)"

  test("that can't be written is named to callers at once, and in the status", async () => {
    let isFull = true
    troubled('b', (operation) => isFull && operation === 'write')
    await cluster.form('a', 'b')
    const { draws } = cluster.node('a')
    const startedMs = nowMs()
    expect(await failureOf(draws.key())).toBe(`Unavailable: the key of draws is not made: ${reason} on b`)
    expect(nowMs() - startedMs).toBeLessThan(1000)
    expect(cluster.node('b').status().draws?.unable).toBe(reason)
    isFull = false
    await expectDrawBy('b', await draws.key(), 'one')
    expect(cluster.node('b').status().draws?.unable).toBe('')
  })

  test("that can't be read is named, and its share counts again once it can", async () => {
    let isLocked = false
    troubled('a', () => isLocked)
    await cluster.form('a')
    const key = await cluster.node('a').draws.key()
    await cluster.stop('a')
    isLocked = true
    await cluster.start('a')
    expect(await failureOf(cluster.node('a').draws.draw('one'))).toContain(`${reason} on a`)
    isLocked = false
    await expectDrawBy('a', key, 'one')
  })

  test('that is put back saves a key that seemed lost', async () => {
    await cluster.form('a', 'b')
    const key = await cluster.node('a').draws.key()
    const disk = cluster.world.disk('b')
    await cluster.stop('b')
    await disk.rename('data/shares', 'data/aside')
    await cluster.start('b')
    expect(await failureOf(cluster.node('a').draws.draw('one'))).toMatch(/only a is left/)
    await cluster.stop('b')
    await disk.rename('data/aside', 'data/shares')
    await cluster.start('b')
    await expectDrawBy('a', key, 'one')
  })

  test('that is huge counts as damaged, and is neither read nor overwritten whole', async () => {
    let mostBytes = 0
    const delay = (_: string, bytes: number, path: string): Promise<void> => {
      if (path.includes('shares')) mostBytes = Math.max(mostBytes, bytes)
      return Promise.resolve()
    }
    const disk = new MemoryFiles({ delay })
    cluster.world.disks.set('c', disk)
    await cluster.form('a', 'b', 'c')
    await cluster.node('a').draws.key()
    await cluster.stop('c')
    await replaceFile(disk, 'data', 'shares', new Uint8Array(1 << 20))
    mostBytes = 0
    await cluster.start('c')
    await cluster.heldBy('a', 'b', 'c')
    expect(mostBytes).toBeLessThanOrEqual(4096)
  })
})
