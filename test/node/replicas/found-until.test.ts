/** The permission to found an empty cluster. The clock of a world begins at 2027-01-15T08:00Z. */
import { describe, expect, test } from 'vitest'
import { readFoundUntil } from '../../../src/replica/ports/found-until.ts'
import { Bucket } from '../../sim/replicas/archive.ts'
import { Machine } from './growing.ts'
import { Shipping, all } from './shipping.ts'
import { Replicas, foundUntil } from './world.ts'

const none = { foundUntil: undefined }
const past = { foundUntil: '2020-01-01T00:00Z' }
const list = { discover: all.map((host) => `${host}:1`) }
const soon = '2027-01-15T08:00:30Z'

const startAll = (world: Replicas, hosts = all, options = {}) =>
  Promise.all(hosts.map((host) => world.start(host, options)))

/** How many clusters the replicas have, once all are ready. */
async function clusters(world: Replicas): Promise<number> {
  await world.ready(...world.nodes.keys())
  return new Set([...world.nodes.values()].map((node) => node.status().clusterId)).size
}

/** The reasons for which these replicas still have no cluster after a minute. */
async function reasons(world: Replicas, hosts = all): Promise<string[]> {
  await world.pass(60_000)
  expect(hosts.map((host) => world.at(host).status().clusterId)).toEqual(hosts.map(() => ''))
  return hosts.map((host) => world.at(host).status().waiting)
}

function crashingAt(point: string) {
  const hooks = (at: string) => {
    if (at === point) throw new Error('crash')
  }
  return { ports: { hooks } }
}

describe('with DNS', () => {
  test.each([3, undefined])(
    'replicas with bootstrapExpect %s wait, and found a cluster once one of them has the line that they print',
    async (bootstrapExpect) => {
      const world = new Replicas({ ...none, bootstrapExpect })
      await startAll(world)
      for (const reason of await reasons(world)) {
        expect(reason).toContain('no cluster is behind peers, and foundUntil is not set')
        expect(reason).toContain("add foundUntil: '2027-01-15T10:00Z' to openNode")
        expect(reason).toContain('--found-until 2027-01-15T10:00Z or NITROSTATE_FOUND_UNTIL=2027-01-15T10:00Z')
        expect(reason).toContain('DNS or the network hides the cluster')
      }
      await world.start('d', { foundUntil: '2027-01-15T10:00Z' })
      expect(await clusters(world)).toBe(1)
    },
  )

  test('the first line that asks for the option is a warning', async () => {
    const warnings: string[] = []
    const ignore = () => undefined
    const warn = (fields: object) => void warnings.push(JSON.stringify(fields))
    const logger = { debug: ignore, info: ignore, warn, error: ignore }
    const world = new Replicas({ ...none, voters: 1, bootstrapExpect: 1, logger })
    await world.start('a')
    await world.pass(10_000)
    expect(warnings).toEqual([expect.stringContaining('foundUntil is not set')])
  })

  test('replicas with unchanged settings found no second cluster during a partition, and join after it', async () => {
    const world = new Replicas({ foundUntil: soon })
    const next = ['d', 'e', 'f']
    await world.run(...all)
    await world.pass(30_000)
    world.dns = (asker) => (all.includes(asker) ? all : next)
    await startAll(world, next)
    expect((await reasons(world, next))[0]).toContain('foundUntil has passed (2027-01-15T08:00Z)')
    world.dns = () => [...all, ...next]
    await world.ready(...next)
    expect(world.at('d').status().clusterId).toBe(world.at('a').status().clusterId)
  })

  test('members restart without the option, or with a time that is long past', async () => {
    const world = new Replicas()
    await world.run(...all)
    await world.kill(...all)
    await Promise.all([world.start('a', none), world.start('b', past), world.start('c', { foundUntil: '' })])
    expect(await clusters(world)).toBe(1)
  })

  test('one slow clock does not bring the permission back', async () => {
    const world = new Replicas({ foundUntil: '2027-01-15T07:00Z' })
    const clock = { ...world.clock, wallMs: () => world.clock.wallMs() - 86_400_000 }
    await Promise.all([world.start('a', { ports: { clock } }), startAll(world, ['b', 'c'])])
    expect((await reasons(world))[1]).toContain('foundUntil has passed')
  })

  test('a founder for which the time passes halfway follows the others, which have formed the cluster', async () => {
    const world = new Replicas({ foundUntil: soon })
    let aheadMs = 0
    const clock = { ...world.clock, wallMs: () => world.clock.wallMs() + aheadMs }
    const hooks = (at: string) => {
      if (at === 'bootstrap:intent-saved') aheadMs = 30_000
    }
    await Promise.all([startAll(world, ['a', 'b']), world.start('c', { ports: { clock, hooks } })])
    await world.ready(...all)
    expect(world.lines.join()).toContain('c cluster formed')
  })

  test('replicas that may reset need no permission', async () => {
    const world = new Replicas({ ...none, onQuorumLoss: 'reset' })
    await startAll(world)
    expect(await clusters(world)).toBe(1)
  })
})

test('a list without an archive needs no permission', async () => {
  const world = new Replicas({ ...list, ...none })
  await startAll(world)
  expect(await clusters(world)).toBe(1)
})

test.each([
  ['DNS', {}],
  ['an archive', list],
])('a founding with %s that is interrupted until the time has passed does not go on', async (_, options) => {
  const world = new (options === list ? Shipping : Replicas)({ ...options, foundUntil: soon })
  const nodes = await startAll(world, all, crashingAt('bootstrap:before-form'))
  await Promise.race(nodes.map(({ stopped }) => stopped))
  await world.kill(...all)
  await world.pass(30_000)
  await startAll(world)
  expect((await reasons(world)).join()).toContain('foundUntil has passed')
})

describe.each([
  ['a list', list],
  ['DNS', {}],
])('with an archive and %s', (_, options) => {
  test('replicas wait beside a vanished archive, and ship nothing, until its files are back', async () => {
    const world = new Shipping({ ...options, foundUntil: soon })
    await world.run(...all)
    await world.write('first')
    await world.wipe(...all)
    await world.pass(30_000)
    const { stored } = world.bucket
    world.bucket.stored = new Map()
    await startAll(world)
    expect((await reasons(world)).join()).toMatch(/the archive has no backup, and foundUntil has passed.*put them back/)
    expect(await world.list()).toEqual([])
    world.bucket.stored = stored
    await world.pass(60_000)
    expect(await world.read()).toBe('first')
  })

  test('a first start goes on at once when a replica that does not fetch gets the permission', async () => {
    const world = new Shipping({ ...options, ...none })
    await startAll(world)
    await world.pass(240_000)
    const host = all[(await reasons(world)).findIndex((reason) => !reason.includes('foundUntil'))]
    await world.kill(host)
    await world.start(host, { foundUntil })
    expect(await clusters(world)).toBe(1)
  })

  test('mustExist: false needs no permission', async () => {
    const world = new Shipping({ ...options, ...past })
    world.backup = { mustExist: false }
    await startAll(world)
    expect(await clusters(world)).toBe(1)
  })

  test('mustExist: true overrules both the permission and reset', async () => {
    const world = new Shipping({ ...options, onQuorumLoss: 'reset' })
    world.backup = { mustExist: true }
    await startAll(world)
    expect((await reasons(world)).join()).toContain('no cluster is founded (NotFound)')
  })
})

test('replicas with DNS and an archive that may only join name both options', async () => {
  const world = new Shipping({ ...none, bootstrapExpect: undefined })
  await startAll(world)
  expect((await reasons(world))[0]).toMatch(/restore the archive only with bootstrapExpect.*add foundUntil/)
})

describe('workers with an empty archive and no permission', () => {
  async function afterSingle() {
    const world = new Machine()
    await world.single('old')
    world.shared = { ...none, backup: new Bucket().optionsFor(world.files, world.time) }
    return world
  }

  test('take a single node over', async () => {
    const world = await afterSingle()
    await world.kill('single')
    await world.startWorkers()
    expect(await world.served()).toBe('old')
  })

  test('found nothing if the node is deleted while they wait for it', async () => {
    const world = await afterSingle()
    const names = await world.files.list('data')
    await world.startWorkers()
    await world.pass(20_000)
    await world.kill('single')
    await Promise.all(names.map((name) => world.files.remove(`data/${name}`)))
    expect((await reasons(world, world.workers)).join()).toContain('foundUntil is not set')
  })
})

describe('the value', () => {
  const nowMs = Date.parse('2027-01-15T08:00Z')

  test.each([
    '2027-01-16T00:00Z',
    '2027-01-16T00:00:00.000Z',
    '2027-01-16t00:00z',
    ' 2027-01-16 00:00 UTC\r\n',
    '2027-01-16T01:00+01:00',
    '2027-01-16T05:30:00+0530',
    '2027-01-15 19:00:00-05',
    '2027-01-16 00:00:00 +0000 UTC',
    '2027-01-16 01:00:00 +0100 +0100',
    '2027-01-16',
    new Date('2027-01-16'),
  ])('%j is understood', (given) => {
    expect(readFoundUntil(given, nowMs)).toBe(Date.parse('2027-01-16T00:00Z'))
  })

  test.each([undefined, null, '', ' ', '1900-01-01'])('%j permits nothing', (given) => {
    expect(readFoundUntil(given, nowMs)).toBe(0)
  })

  test.each([
    ['2027-01-22T08:01Z', 'is more than a week ahead'],
    ['2099-01-01', 'is more than a week ahead'],
    ['2027-01-16T12:00', 'is no time with its zone'],
    ['2027-13-01', 'is no time with its zone'],
    ['01/02/2027', 'is no time with its zone'],
    ['1h', 'is no time with its zone'],
    [nowMs, 'is no time with its zone'],
    [new Date(Number.NaN), 'is no time with its zone'],
  ])('%j is refused, with a time that would do', async (given, message) => {
    await expect(new Replicas().start('a', { foundUntil: given as string })).rejects.toMatchObject({
      code: 'InvalidArgument',
      message: expect.stringMatching(`^foundUntil: .*${message}.*such as 2027-01-15T10:00Z$`),
    })
  })

  test('needs discover, unless it is empty', async () => {
    const single = { discover: undefined, joinSecret: undefined, bootstrapExpect: undefined }
    const world = new Replicas()
    await expect(world.start('a', { ...single, ...past })).rejects.toThrow('foundUntil: has no use without discover')
    await world.start('a', { ...single, foundUntil: '' })
  })
})
