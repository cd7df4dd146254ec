/** Members of a virtual cluster that need a state: behind slow and broken links, with a small disk, and after dead starts. */
import { afterEach, describe, expect, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { DiskSpace } from '../../src/disk/index.ts'
import { Replacement } from '../../src/disk/state/state.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

afterEach(() => void vi.restoreAllMocks())

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  /** A cluster whose member n3 is down, and has missed more than the log keeps. */
  async function withAbsentMember() {
    const lines: string[] = []
    const sizes = { logRetainEntries: 12, logRetainBytes: 1 << 20, logSegmentBytes: 1 << 18 }
    const all = cluster(consensus === 'bft' ? 4 : 3, { seed: 1, consensus, sizes, log: (line) => lines.push(line) })
    const converge = async (limitMs: number) => {
      for (let ms = 0; ms < limitMs && !all.converged(); ms += 500) await all.run(500)
      expect(all.converged(), lines.slice(-25).join('\n')).toBe(true)
      expect(all.violations.all).toEqual([])
    }
    const put = (key: string, bytes: number) => all.answer(all.node('n1').store.put(key, new Uint8Array(bytes)))
    all.startAll()
    await converge(10_000)
    all.kill('n3')
    for (let at = 0; at < 120; at++) await put(`k${at}`, 10_000)
    await all.run(1_000)
    const count = (text: string) => lines.filter((line) => line.includes(text)).length
    const throttle = (rate: number) => all.names.forEach((name) => all.network.throttle(name, 'n3', rate))
    return { all, converge, count, put, throttle }
  }

  test('one snapshot is enough for a member behind a slow link, while writes go on and the link breaks', async () => {
    const { all, converge, count, put, throttle } = await withAbsentMember()
    throttle(70_000)
    all.start('n3')
    const lag = () => all.node('n1').status().appliedIndex - (all.node('n3')?.status().appliedIndex ?? 0)
    let snapshotsAtCut = 0
    for (let at = 0; at < 600 && lag() > 4; at++) {
      // By now the member has its snapshot, and is fetching the log.
      if (at === (consensus === 'bft' ? 90 : 190)) {
        snapshotsAtCut = count('state replaced by a snapshot')
        for (const name of all.names) all.network.cut(name, 'n3')
      }
      await put('hot', 3_000)
      await all.run(100)
    }
    expect([count('sending a snapshot'), snapshotsAtCut, lag() <= 4]).toEqual([1, 1, true])
    await converge(20_000)
  }, 60_000)

  test('members whose disks are short keep no log for the receiver', async () => {
    const start = vi.spyOn(DiskSpace.prototype, 'start')
    const { all, count, put, throttle } = await withAbsentMember()
    const disks = new Set(start.mock.contexts)
    throttle(70_000)
    all.start('n3')
    await all.until(() => count('sending a snapshot') > 0, 20_000)
    const holder = all.node(all.leader())
    const { appliedIndex } = holder.status()
    for (let at = 0; at < 80; at++) await put('hot', 10)
    await all.run(500)
    expect(holder.status().firstIndex).toBeLessThanOrEqual(appliedIndex + 1)
    for (const disk of disks) Object.defineProperty(disk, 'level', { get: () => 'short', set() {} })
    await all.run(500)
    expect(holder.status().firstIndex).toBeGreaterThan(appliedIndex + 1)
  }, 60_000)

  test.each(['cut', 'blackhole'] as const)(
    'a transfer resumes after a %s of 45 s',
    async (mode) => {
      const { all, converge, count, throttle } = await withAbsentMember()
      throttle(200_000)
      all.start('n3')
      await all.until(() => count('sending a snapshot') > 0, 20_000)
      await all.run(3_000)
      all.isolate('n3', mode)
      await all.run(45_000)
      expect(count('state replaced')).toBe(0)
      all.rejoin('n3')
      await converge(30_000)
      expect(count('sending a snapshot')).toBe(1)
    },
    60_000,
  )

  test('a snapshot that does not fit is repeated with pauses, and is taken once there is room', async () => {
    const { all, converge, count } = await withAbsentMember()
    const full = vi.spyOn(Replacement.prototype, 'write').mockRejectedValue(new NitroError('DiskFull', 'no space left'))
    all.start('n3')
    await all.run(9_000)
    expect(count('snapshot not taken')).toBeGreaterThan(1)
    expect(count('sending a snapshot')).toBeLessThan(12)
    full.mockRestore()
    await converge(20_000)
    expect(all.member('n3').lives).toBe(2)
  }, 60_000)

  test('members whose last three starts all died go on with their own states', async () => {
    const { all, converge, count, put } = await withAbsentMember()
    all.start('n3')
    await converge(20_000)
    await put('last', 7)
    for (const name of all.names) all.kill(name)
    for (let round = 0; round < 3; round++) {
      for (const name of all.names) all.crashAtPoint(name, 1, 'state:after-marker')
      all.startAll()
      await all.run(1_000)
    }
    all.startAll()
    await converge(20_000)
    expect(count('fetching the state from a peer')).toBe(all.names.length)
    await put('after', 10_000)
    for (const name of all.names) all.restart(name)
    await converge(5_000)
    expect((await all.answer(all.node('n3').store.range())).count).toBe(122)
  }, 60_000)
})
