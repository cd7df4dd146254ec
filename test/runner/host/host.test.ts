/**
 * How a runner supervises the processes of its host, on a virtual cluster. The test writes the keys that the planner
 * would.
 */
import { describe, expect, test } from 'vitest'
import { causeOf } from '../../../src/platform/runner/deploy/index.ts'
import { NitroError, silentLogger, silentMetrics } from '../../../base/index.ts'
import * as run from '../../../src/platform/runner/index.ts'
import type { Placement, Preparer, Release, Report } from '../../../src/platform/runner/index.ts'
import { encodeEntry } from '../../../src/platform/service/discovery/entry.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { wanted } from '../plan/values.ts'
import { FakeMachine } from './machine.ts'
import type { FakeProcess } from './machine.ts'

const place = { namespace: 'default', name: 'shop', instance: 1, host: 'm1' }
const hostKey = `${run.hostsPrefix}m1`

async function stage(release: Partial<Release> = {}) {
  const one = cluster(1, { seed: 1, sizes: {}, tickMs: 500, electionTimeoutMs: 2_500 })
  one.startAll()
  await one.until(() => one.converged(), 10_000)
  const { store, leases } = await one.answer(one.client('person').connect())
  const machine = new FakeMachine()
  const random = new SeededRandom(1)
  const kept: string[] = []
  const preparer: Preparer = {
    prepare: async ({ release: { command = ['node'], env } }) => ({ directory: '/code', command, environment: env }),
    keepOnly: async (used) => void kept.push(used.map(({ number }) => number).join()),
  }
  let runners = 0
  const put = async (key: string, value: string | Uint8Array): Promise<void> => {
    await one.answer(store.put(key, value))
    await one.run(50)
  }
  const putRelease = (changes: Partial<Release>): Promise<void> => {
    const usual = { kind: 'worker', source: { npm: 'a', integrity: '' }, env: {}, by: 'ada', at: 0 } as const
    return put(run.releaseKey(place, 1), run.bytesOf({ ...usual, ...changes }))
  }
  await putRelease(release)
  return {
    one,
    machine,
    preparer,
    kept,
    put,
    putRelease,
    leases,
    get: (key: string) => one.answer(store.get(key)),
    newest: () => machine.started.at(-1) as FakeProcess,
    assign: (changes: Partial<Placement> = {}) =>
      put(run.placedKey(place), run.bytesOf({ release: 1, single: false, memoryMb: 0, at: 1, ...changes })),
    async remove(key = run.placedKey(place)) {
      await one.answer(store.delete(key))
      await one.run(50)
    },
    report: async () => (await one.answer(store.get(run.reportKey(place))))?.json<Report>(),
    async runner(on = machine, logger = silentLogger) {
      const process = one.mortalClient(`runner${++runners}`, [], { followLeader: true })
      const client = await one.answer(process.connect())
      const host = run.startHost({
        ...process.life,
        client,
        machine: on,
        preparer,
        random,
        logger,
        metrics: silentMetrics,
        name: 'm1',
        host: { memoryMb: 1000, labels: {}, node: '24', address: `${on.id}:1` },
        apps: { listen: '0.0.0.0', advertise: '10.0.0.5' },
      })
      host.entered.catch(() => undefined)
      await one.run(100)
      const leave = async (): Promise<void> => {
        await one.answer(host.close())
        await one.answer(client.close())
      }
      return { name: process.name, host, leave }
    },
  }
}

describe('starting', () => {
  test('a worker is ready after 3 s, with its own variables and few of the runner', async () => {
    const { one, runner, assign, report, newest } = await stage({ env: { LEVEL: 'debug', NODE_OPTIONS: '--x' } })
    const { host } = await runner()
    await assign({ memoryMb: 512 })
    await one.run(2_800)
    expect(await report()).toMatchObject({ state: 'starting', pid: newest().mark.pid })
    await one.run(400)
    expect(await report()).toMatchObject({ state: 'ready', address: '', restarts: 0, adopted: false })
    expect(newest().start?.environment).toEqual({
      PATH: '/bin',
      LC_ALL: 'C',
      LEVEL: 'debug',
      NODE_OPTIONS: '--max-old-space-size=384 --x',
      NITROSTATE_APP_LISTEN: '0.0.0.0:0',
      NITROSTATE_APP_ADVERTISE: '10.0.0.5:0',
      NITROSTATE_APP_INSTANCE: expect.stringMatching(/^a1\/default\/shop\/1\/[\da-f]{12}$/),
    })
    expect(host.stats(place)).toEqual([{ instance: 1, memoryMb: 10, cpuMs: 5 }])
  })

  test('an app is ready by an entry of this very start, not by that of another instance', async () => {
    const { runner, assign, report, newest, put } = await stage({ kind: 'app' })
    await runner()
    await assign()
    const register = (id: string, address: string): Promise<void> =>
      put(
        `\0ndefault/services/any/${id}`,
        encodeEntry({ id, service: 'any', address, user: undefined, version: '1', metadata: {} }),
      )
    await register('0123456789ab-00', '10.0.0.5:1')
    expect((await report())?.state).toBe('starting')
    await register(`${newest().tag?.slice(-12)}-00`, '10.0.0.5:2')
    expect(await report()).toMatchObject({ state: 'ready', address: '10.0.0.5:2' })
  })

  test('a single service is started under its lock, and its 3 s begin when it has it', async () => {
    const { one, runner, assign, report, newest } = await stage()
    await runner()
    await assign({ single: true })
    await one.run(5_000)
    expect([newest().start?.lock, (await report())?.state]).toEqual(['default/single/shop', 'waiting'])
    newest().hasLock = true
    await one.run(2_000)
    expect((await report())?.state).toBe('starting')
    await one.run(2_000)
    expect((await report())?.state).toBe('ready')
  })

  test('a release that cannot be built says why, and is tried again after a minute', async () => {
    const { one, runner, assign, report, preparer, machine } = await stage()
    const { prepare } = preparer
    preparer.prepare = () => Promise.reject(new NitroError('BuildFailed', 'npm ci has failed'))
    await runner()
    await assign()
    expect(await report()).toMatchObject({ state: 'unbuilt', lines: ['npm ci has failed'] })
    preparer.prepare = prepare
    await one.run(59_000)
    expect(machine.started).toHaveLength(0)
    await one.run(2_000)
    expect(machine.started).toHaveLength(1)
  })

  test('a build goes on while its runner lives, and is killed by the next one', async () => {
    const { one, runner, assign, preparer, machine } = await stage()
    preparer.prepare = async ({ place: at, marks: environment = {}, signal }) => {
      await machine.processes.start({ place: at, command: ['npm'], directory: '/code', environment, lock: undefined })
      return new Promise((_resolve, reject) => signal.addEventListener('abort', reject))
    }
    const { leave } = await runner()
    await assign()
    await one.run(61_000)
    expect(machine.running.size).toBe(1)
    await leave()
    await runner()
    expect([machine.started.length, machine.running.size]).toEqual([2, 1])
  })

  test('a start that takes long says what it waits for', async () => {
    const { one, runner, assign, report } = await stage({ kind: 'port' })
    await runner()
    await assign()
    await one.run(31_000)
    expect(await report()).toMatchObject({
      state: 'starting',
      lines: [expect.stringMatching(/nothing listens .* PORT/)],
    })
  })

  test('a command that does not exist is a crash', async () => {
    const { runner, assign, report } = await stage({ command: ['missing'] })
    await runner()
    await assign()
    expect(await report()).toMatchObject({
      state: 'crashing',
      lines: ['cannot start: missing: there is no such command'],
    })
  })

  test('a restored backup starts nothing until it is resumed, nor does a name that would leave the directory', async () => {
    const { one, runner, assign, put, remove, machine, get } = await stage()
    await put(run.runsInKey, 'another cluster')
    await assign()
    const outside = { ...place, name: '..' }
    await put(run.releaseKey(outside, 1), (await get(run.releaseKey(place, 1)))?.value ?? '')
    await put(run.placedKey(outside), (await get(run.placedKey(place)))?.value ?? '')
    await runner()
    await one.run(5_000)
    expect(machine.started).toHaveLength(0)
    await remove(run.runsInKey)
    expect(machine.started).toHaveLength(1)
  })
})

describe('ending', () => {
  test('pauses double from half a second to a minute, and begin anew after a good minute', async () => {
    const { one, runner, assign, report, newest, machine } = await stage()
    await runner()
    await assign()
    const crash = async (): Promise<number> => {
      const sinceMs = one.time.nowMs
      newest().end(1)
      await one.until(() => machine.running.size > 0, 100_000)
      return Math.round((one.time.nowMs - sinceMs) / 500) / 2
    }
    const pauses: number[] = []
    for (let count = 0; count < 9; count++) pauses.push(await crash())
    expect(pauses.map((seconds) => Math.min(seconds, 59.5))).toEqual([0.5, 1, 2, 4, 8, 16, 32, 59.5, 59.5])
    expect(pauses.at(-1)).toBeLessThan(61)
    await one.run(61_000)
    expect(await crash()).toBe(0.5)
    await one.run(50)
    expect(await report()).toMatchObject({ restarts: 10, last: { code: 1, signal: null } })
  })

  test('a port is reported as ending before it gets SIGTERM, and what ignores that is killed with all its children', async () => {
    const { one, runner, assign, remove, report, newest, machine, kept } = await stage({ kind: 'port' })
    await runner()
    await assign()
    Object.assign(newest(), { listens: true, isDeaf: true })
    const escaped = machine.spawn({ tag: newest().tag })
    await one.run(200)
    await remove()
    expect([await report(), newest().got]).toMatchObject([{ state: 'ending', address: '127.0.0.1:20000' }, []])
    await one.run(15_000)
    expect(newest().got).toEqual(['SIGTERM'])
    await one.run(2_000)
    expect([newest().got, escaped.got]).toEqual([['SIGTERM', 'SIGKILL'], ['SIGKILL']])
    expect([await report(), machine.recorded.size, kept.at(-1)]).toEqual([undefined, 0, ''])
  })

  test('a child may end in order after its leader has', async () => {
    const { one, runner, assign, remove, report, newest, machine } = await stage()
    await runner()
    await assign()
    const child = Object.assign(machine.spawn({ tag: newest().tag, group: newest().group }), { isDeaf: true })
    await remove()
    await one.run(5_000)
    expect([child.got, (await report())?.state]).toEqual([['SIGTERM'], 'ending'])
    child.end(0)
    await one.run(200)
    expect(await report()).toBeUndefined()
  })

  test('what outgrows its memory is restarted', async () => {
    const { one, runner, assign, newest, machine } = await stage()
    await runner()
    await assign({ memoryMb: 64 })
    newest().memoryMb = 64
    await one.run(5_000)
    expect(machine.started).toHaveLength(1)
    newest().memoryMb = 65
    await one.run(3_000)
    expect([machine.started.length, machine.running.size]).toEqual([2, 1])
  })

  test('a runner that ends its services leaves neither processes nor keys', async () => {
    const { one, runner, assign, report, get, newest, machine } = await stage()
    const { host } = await runner()
    await assign()
    newest().isDeaf = true
    await one.answer(host.close({ endsServices: true }), 4_000)
    expect([machine.running.size, await report(), await get(hostKey)]).toEqual([0, undefined, undefined])
  })
})

describe('the next runner', () => {
  async function left(release?: Partial<Release>) {
    const scene = await stage(release)
    const first = await scene.runner()
    await scene.assign()
    await scene.one.run(3_500)
    await first.leave()
    return scene
  }

  test('adopts what runs, whose keys never go, and notices its end', async () => {
    const { one, runner, report, get, newest, machine } = await left()
    const [before, { createRevision } = { createRevision: 0 }] = [await report(), await get(hostKey)]
    await runner()
    await one.run(20_000)
    expect(await report()).toEqual({ ...before, adopted: true })
    expect((await get(hostKey))?.createRevision).toBe(createRevision)
    newest().end(3)
    await one.run(1_500)
    expect(await report()).toMatchObject({ adopted: false, restarts: 1, last: { code: null, signal: null } })
    expect(machine.started).toHaveLength(2)
  })

  test.each([{ start: 'later' }, { boot: 'another' }])(
    'leaves a process alone that has the pid, but %o',
    async (other) => {
      const { one, runner, remove, newest, machine } = await left()
      const { mark } = newest()
      newest().end(0)
      const stranger = machine.spawn({ pid: mark.pid })
      Object.assign(stranger.mark, mark, other)
      await runner()
      expect(machine.started).toHaveLength(2)
      await remove()
      await one.run(1_000)
      expect([stranger.got, machine.running.size]).toEqual([[], 1])
    },
  )

  test('kills what has no record, but nothing of another directory', async () => {
    const { runner, machine, newest } = await left()
    const [stray, foreign] = [newest(), machine.spawn({ tag: 'a12/default/shop/1/0123456789ab' })]
    machine.recorded.clear()
    await runner()
    expect([stray.got, foreign.got, machine.started.length]).toEqual([['SIGKILL'], [], 2])
  })

  test('ends what is no longer placed', async () => {
    const { one, runner, remove, report, newest } = await left()
    await remove()
    await runner()
    await one.run(200)
    expect([newest().got, await report()]).toEqual([['SIGTERM'], undefined])
  })

  test('keeps a process that was placed anew, unless other code has the number of its release', async () => {
    const { one, runner, assign, putRelease, newest, machine, report } = await left()
    await assign({ at: 2 })
    await runner()
    expect([newest().got, await report()]).toMatchObject([[], { placedAt: 2, adopted: true }])
    await putRelease({ command: ['other'] })
    await assign({ at: 3 })
    await one.run(300)
    expect([newest().start?.command, machine.running.size]).toEqual([['other'], 1])
  })

  test('has the name at once after a reboot', async () => {
    const { runner, get, machine } = await left()
    Object.assign(machine, { id: 'a2', formerId: 'a1' })
    await runner()
    expect((await get(hostKey))?.json()).toMatchObject({ runner: 'a2' })
  })
})

describe('the name of a host', () => {
  test('and its reports are written anew after the lease was lost; meanwhile services go on and are restarted', async () => {
    const { one, runner, assign, report, get, newest, machine, remove } = await stage()
    const { name } = await runner()
    await assign()
    one.isolate(name, 'cut')
    await one.run(20_000)
    newest().end(1)
    await one.run(5_000)
    expect([await get(hostKey), await report(), machine.running.size]).toEqual([undefined, undefined, 1])
    one.heal()
    await one.run(15_000)
    expect(await report()).toMatchObject({ state: 'ready', restarts: 1 })
    await remove(hostKey)
    await one.run(200)
    expect([await get(hostKey), await report()]).not.toContain(undefined)
  })

  test('is refused to a second runner, which starts nothing', async () => {
    const { one, runner, assign } = await stage()
    await runner()
    await assign()
    const other = Object.assign(new FakeMachine(), { id: 'b1' })
    const { host } = await runner(other)
    await expect(one.answer(host.entered)).rejects.toMatchObject({
      code: 'DuplicateName',
      message: /the runner at a1:1/,
    })
    expect(other.started).toEqual([])
  })

  test('is waited for without a warning if a runner of the backup has it', async () => {
    const { one, runner, put } = await stage()
    const { name } = await runner()
    one.isolate(name, 'cut')
    const warningsOf = async (id: string) => {
      const warnings: string[] = []
      const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(JSON.stringify(fields)) }
      const started = await runner(Object.assign(new FakeMachine(), { id }), logger)
      return { ...started, told: () => warnings.filter((line) => line.includes('another --name')).length }
    }
    const twin = await warningsOf('b1')
    expect(twin.told()).toBe(1)
    await twin.leave()
    await put(run.runsInKey, 'the id of the old cluster')
    const heir = await warningsOf('c1')
    await one.answer(heir.host.entered)
    expect(heir.told()).toBe(0)
  })

  test('is taken from a key that cannot be read', async () => {
    const { one, runner, put, get } = await stage()
    await put(hostKey, '{')
    await one.answer((await runner()).host.entered)
    await put(hostKey, '{')
    await one.run(1_000)
    expect((await get(hostKey))?.json()).toMatchObject({ address: 'a1:1' })
  })

  test('goes to another machine while this one is cut off, which then ends its services', async () => {
    const { one, runner, assign, report, machine } = await stage()
    const { name } = await runner()
    await assign()
    one.isolate(name, 'cut')
    const other = Object.assign(new FakeMachine(), { id: 'b1' })
    await one.answer((await runner(other)).host.entered)
    one.heal()
    await one.run(20_000)
    expect([machine.running.size, other.running.size, (await report())?.state]).toEqual([0, 1, 'ready'])
  })
})

describe('liveness', () => {
  async function listening(release: Partial<Release> = { liveness: '/alive' }) {
    const staged = await stage({ kind: 'port', ...release })
    const { leave } = await staged.runner()
    await staged.assign()
    const process = Object.assign(staged.newest(), { listens: true, isDeaf: true })
    await staged.one.run(200)
    return { ...staged, process, leave }
  }

  test('a process is restarted after three failed probes in a row, not after three in all', async () => {
    const { one, process, report, machine } = await listening()
    for (const listens of [false, false, true, false, false]) {
      process.listens = listens
      await one.run(5_000)
    }
    expect(process.got).toEqual([])
    await one.run(8_000)
    expect(process.got).toEqual(['SIGTERM', 'SIGKILL'])
    expect(await report()).toMatchObject({ state: 'starting', restarts: 1, hasLiveness: true })
    expect(machine.said).toContain('/alive has not answered 2xx 3 times in a row, so it is restarted')
  })

  test('the last exit names a failed probe only if that has ended the process', async () => {
    const { one, process, report, newest } = await listening()
    process.listens = false
    await one.run(19_000)
    expect(causeOf((await report()).last)).toBe('SIGKILL after failed liveness probes')
    newest().end(1)
    await one.run(500)
    expect(causeOf((await report()).last)).toBe('exit code 1')
  })

  test('an adopted process is probed, too', async () => {
    const { one, process, leave, runner } = await listening()
    await leave()
    await runner()
    process.listens = false
    await one.run(18_000)
    expect(process.got).toContain('SIGKILL')
  })

  test('a slow start gets two minutes, whatever the probes of the previous process have found', async () => {
    const { one, process, machine } = await listening()
    process.end(1)
    await one.run(119_000)
    expect(machine.started).toHaveLength(2)
    await one.run(5_000)
    expect(machine.started).toHaveLength(3)
  })

  test('a process whose liveness path is misspelt does not become ready', async () => {
    const { one, runner, assign, machine, report } = await stage({ kind: 'port', health: '/ok', liveness: '/alve' })
    machine.probes.answering = async (_port, path) => (path === '/ok' ? '127.0.0.1:1' : undefined)
    await runner()
    await assign()
    await one.run(31_000)
    expect(await report()).toMatchObject({
      state: 'starting',
      lines: [expect.stringContaining('/alve does not answer')],
    })
  })

  test('a health path alone restarts nothing', async () => {
    const { one, process, report } = await listening({ health: '/ok' })
    process.listens = false
    await one.run(30_000)
    expect([process.got, (await report())?.hasLiveness]).toEqual([[], undefined])
  })
})

test('crashes are counted without exit code 0, failed first starts and outages, until a process runs ten minutes', async () => {
  const { one, runner, assign, newest, report } = await stage()
  const { name } = await runner()
  await assign()
  const after = async (code: number) => {
    newest().end(code)
    await one.run(12_000)
    return (await report())?.crashes
  }
  expect([await after(1), await after(0), await after(1), await after(1)]).toEqual([0, 0, 1, 2])
  one.isolate(name, 'cut')
  await after(1)
  one.heal()
  await one.run(600_000)
  expect([(await report())?.crashes, await after(1)]).toEqual([2, 1])
  expect(await report()).toMatchObject({ restarts: 6, countedRestarts: 5 })
})

describe('apps', () => {
  async function registered(restartHung: boolean, drainMs?: number) {
    const staged = await stage({ kind: 'app' })
    await staged.put(run.wantedKey(place), run.bytesOf(wanted({ restartHung })))
    const first = await staged.runner()
    await staged.assign()
    const process = Object.assign(staged.newest(), { isDeaf: true })
    const id = `${process.tag?.slice(-12)}-00`
    const key = `\0ndefault/services/shop/${id}`
    const instance = { id, service: 'shop', address: '10.0.0.5:2', user: undefined, version: '1', metadata: {} }
    await staged.put(key, encodeEntry(instance, drainMs))
    return { ...staged, ...first, process, lapse: () => staged.remove(key) }
  }

  test('one that hangs is not ready until it answers again, and is not restarted', async () => {
    const { one, lapse, report, process } = await registered(false)
    await lapse()
    await one.run(150_000)
    expect([await report(), process.got]).toMatchObject([{ state: 'starting', isHung: true }, []])
    process.listens = true
    await one.run(6_000)
    expect(await report()).toMatchObject({ state: 'ready', address: '10.0.0.5:2' })
  })

  test('restartHung restarts an adopted one, and its successor if that hangs before it registers', async () => {
    const { one, lapse, report, leave, runner, machine } = await registered(true)
    await leave()
    await lapse()
    await runner()
    await one.run(20_000)
    expect(await report()).toMatchObject({ restarts: 1, crashes: 1, last: { failedLiveness: true } })
    expect(causeOf((await report()).last)).toBe('an unknown code because the app hung')
    await one.run(110_000)
    expect(machine.started).toHaveLength(2)
    await one.run(15_000)
    expect(machine.started).toHaveLength(3)
  })

  test('neither a silent port nor a lapsed registration is a hang by itself', async () => {
    const { one, lapse, report, process } = await registered(true)
    await one.run(30_000)
    process.listens = true
    await lapse()
    await one.run(30_000)
    expect([(await report())?.state, process.got]).toEqual(['ready', []])
  })

  test('one that waits for the cluster during an outage is not restarted', async () => {
    const { one, process, machine } = await registered(true)
    process.end(1)
    await one.run(2_000)
    one.crash('n1')
    await one.run(300_000)
    one.start('n1')
    await one.run(30_000)
    expect(machine.started).toHaveLength(2)
  })

  test('the next runner sends no second SIGTERM, which would end a drain', async () => {
    const { one, process, leave, lapse, runner, remove } = await registered(true, 90_000)
    await remove()
    await lapse()
    await leave()
    await runner()
    await one.run(80_000)
    expect(process.got).toEqual(['SIGTERM'])
    await one.run(16_000)
    expect(process.got).toEqual(['SIGTERM', 'SIGKILL'])
  })

  test('the next runner lets an app drain whose start script has ended', async () => {
    const { one, process: shell, machine, leave, runner, remove, report } = await registered(false, 90_000)
    shell.isDeaf = false
    const app = Object.assign(machine.spawn({ group: shell.group, tag: shell.tag }), { isDeaf: true })
    await remove()
    await leave()
    await runner()
    await one.run(80_000)
    expect([app.got, (await report())?.state]).toEqual([['SIGTERM'], 'ending'])
    await one.run(16_000)
    expect([app.got, await report()]).toEqual([['SIGTERM', 'SIGKILL'], undefined])
  })

  test('SIGKILL waits for drainMs, also under the next runner, when the app has left the registry', async () => {
    const { one, process, leave, lapse, runner, remove } = await registered(true, 90_000)
    await leave()
    await lapse()
    await remove()
    await runner()
    await one.run(94_000)
    expect(process.got).toEqual(['SIGTERM'])
    await one.run(2_000)
    expect(process.got).toEqual(['SIGTERM', 'SIGKILL'])
  })
})
