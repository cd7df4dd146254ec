/** The client that queries runners. The runners are apps on a virtual cluster, with logs that the test supplies. */
import { expect, test } from 'vitest'
import { queryHandlers, queryEndpoints } from '../../src/platform/runner/endpoints.ts'
import { fetchLogs, fetchStats, bytesOf, hostsPrefix } from '../../src/platform/runner/index.ts'
import type { LogLine, LogsQuery } from '../../src/platform/runner/index.ts'
import { service } from '../../src/platform/service/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { pause } from '../../src/waiting/index.ts'

const shop = { namespace: 'default', name: 'shop' }
const line = (at: number, text = String(at)): LogLine => ({ at, instance: 1, stream: 'out', text })

async function stage(logs: Readonly<Record<string, LogLine[]>>) {
  const one = cluster(1, { seed: 1, sizes: {}, tickMs: 500, electionTimeoutMs: 2_500 })
  one.startAll()
  await one.until(() => one.converged(), 10_000)
  const rights = { allows: true }
  const runners = Object.entries(logs).map(([host, lines]) =>
    one.app(host, {
      namespace: 'nitro',
      name: 'runner',
      metadata: { host },
      setUp(app, { clock, scheduler }) {
        /** One line at a time, so that a runner can die between two of one millisecond. */
        async function* readLogs({ since = 0, tail, follow }: LogsQuery, signal: AbortSignal) {
          let at = Math.max(lines.filter((old) => old.at < since).length, lines.length - tail)
          while (at < lines.length) yield lines.slice(at, ++at)
          yield []
          while (follow && !signal.aborted) {
            if (at < lines.length) yield lines.slice(at, ++at)
            await pause(scheduler, 100, signal)
          }
        }
        const answers = queryHandlers({
          auth: { allows: async () => rights.allows },
          machine: { readLogs },
          monotonicMs: () => clock.monotonicMs(),
          host: { stats: () => [{ instance: 1, memoryMb: lines.length, cpuMs: 0 }] },
        })
        app.handle(service('runner', queryEndpoints), answers)
      },
    }),
  )
  const person = one.app('person', { namespace: 'nitro' })
  for (const process of [...runners, person]) await one.answer(process.start())
  const process = one.mortalClient('reader', [], { followLeader: true })
  const { store } = await one.answer(process.connect())
  const enter = (host: string, address = '') =>
    one.answer(store.put(hostsPrefix + host, bytesOf({ memoryMb: 1, labels: {}, node: '24', address })))
  for (const { name, app } of runners) await enter(name, app.address)
  await one.answer(store.put(`${hostsPrefix}unreadable`, '{'))
  const asker = { app: person.app, store, timeoutMs: 2_000 }
  const [taken, silent, stop] = [[] as string[], [] as string[], new AbortController()]
  const read = (question: Partial<LogsQuery>): Promise<number> =>
    fetchLogs(
      {
        ...asker,
        ...process.life,
        signal: stop.signal,
        silent: ({ host }) => void silent.push(host),
        take: async (lines) => void taken.push(...lines.map(({ host, text }) => `${host}:${text}`)),
      },
      { ...shop, tail: 100, follow: false, ...question },
    )
  return { one, runners, rights, asker, enter, taken, silent, stop, read }
}

test('the lines of all runners are merged by time, and those that hang or are gone are named', async () => {
  const { one, runners, asker, enter, taken, silent, read } = await stage({
    a: [1, 4, 5].map((at) => line(at)),
    b: [line(2), line(6)],
    c: [line(3)],
  })
  await enter('gone', 'gone:1')
  runners[2]?.pause()
  await one.answer(read({}))
  expect([taken.join(' '), silent.toSorted()]).toEqual(['a:1 b:2 a:4 a:5 b:6', ['c', 'gone']])
  const { stats, silent: without } = await one.answer(fetchStats(asker, shop))
  expect(stats.map(({ host, memoryMb }) => `${host}:${memoryMb}`).toSorted()).toEqual(['a:3', 'b:2'])
  expect(without.map(({ host }) => host).toSorted()).toEqual(['c', 'gone'])
})

test('a follower gets each line once, wherever its runner dies', async () => {
  const lines = [line(1, 'cut off'), line(1, 'tail')]
  const { one, runners, enter, taken, silent, stop, read } = await stage({ a: lines })
  const restart = async (): Promise<void> => {
    runners[0]?.kill()
    await one.answer(runners[0]?.start() ?? Promise.reject(new Error('no runner')))
    await enter('a', runners[0]?.app.address)
    await one.run(15_000)
  }
  const reading = read({ tail: 1, follow: true })
  await one.run(500)
  await restart()
  lines.push(line(7, 'x'), line(7, 'y'), line(7, 'z'), line(8))
  await one.until(() => taken.length === 3, 1_000)
  await restart()
  stop.abort()
  await one.answer(reading)
  expect([taken, silent]).toEqual([
    ['a:tail', 'a:x', 'a:y', 'a:z', 'a:8'],
    ['a', 'a'],
  ])
})

test('a follower whose right has gone gets no more, and wrong questions are refused', async () => {
  const lines = [line(1)]
  const { one, rights, asker, taken, read } = await stage({ a: lines })
  await expect(one.answer(asker.app.call('runner', 'stats', { ...shop, name: '../..' }))).rejects.toThrow(
    'name must be',
  )
  const reading = read({ follow: true })
  await one.run(6_000)
  rights.allows = false
  lines.push(line(2))
  await expect(one.answer(reading)).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect(taken).toEqual(['a:1'])
})
