/** What a restore without options keeps: rising fencing tokens, and the secrets of apps. */
import { expect, onTestFinished, test } from 'vitest'
import { restoreSnapshot } from '../../src/node/index.ts'
import { restoredRevision } from '../../src/node/first-revision.ts'
import { StoredSettings } from '../../src/platform/service/settings/settings.ts'
import { saveBackup } from '../../src/disk/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import * as etcd from '../disk/etcd/snapshot-file.ts'
import { used } from './replicas/shipping.ts'
import { BftWorld, encrypted } from './trust/bft-world.ts'

const nowMs = Date.UTC(2030, 0, 1)
const clockAt = (wallMs) => ({ wallMs: () => wallMs, monotonicMs: () => 0 })

function settingsOf({ store, auth }) {
  const names = async () => ({ namespace: 'default', name: 'shop' })
  const ports = { clock: clockAt(nowMs), random: seededRandom(1), state: async () => ({ store, auth }), names }
  return new StoredSettings(ports, undefined)
}

/** Backs up an encrypted node. All nodes share its disk. */
async function backedUp(fill = async (_node) => {}) {
  const world = new BftWorld()
  onTestFinished(() => world[Symbol.asyncDispose]())
  const files = world.disk('old')
  world.disk = () => files
  const original = await world.open('old', { ...encrypted, dataDir: 'old' })
  await original.ready()
  await fill(original)
  await files.makeDirectory('backups')
  await saveBackup(files, 'backups/one', original.admin.snapshot(), {})
  const restore = (name, options = {}) => {
    const member = { name, dataDir: name, listen: `${name}:1` }
    return restoreSnapshot({ file: 'backups/one', files, clock: clockAt(nowMs), ...member, ...options })
  }
  async function start(name, options = {}) {
    const node = await world.open(name, { dataDir: name, ...options })
    await node.ready()
    return node
  }
  return { files, restore, start }
}

test.each([undefined, 5e9])(
  'each restore of one file continues at its own time (minRevision %s)',
  async (minRevision) => {
    const { restore, start } = await backedUp()
    for (const [name, wallMs] of Object.entries({ first: nowMs, second: nowMs + 1_000 })) {
      await restore(name, { clock: clockAt(wallMs), minRevision, keys: 'old' })
      expect((await (await start(name, encrypted)).store.put('k', 'v')).revision).toBe(wallMs * 1000 + 1)
    }
  },
)

test('a snapshot of etcd continues at the time too', async () => {
  const { files, start } = await backedUp()
  await etcd.restore(files, etcd.snapshot({ key: [etcd.put(2, 'a', 'v')] }), {
    dataDir: 'moved',
    name: 'moved',
    listen: 'moved:1',
    clock: clockAt(nowMs),
  })
  expect((await (await start('moved')).store.put('k', 'v')).revision).toBe(nowMs * 1000 + 1)
})

test('restores of a cluster that has only just begun at the clock keep the gap, and still rise', () => {
  const facts = { known: [{ revision: nowMs * 1000, timeMs: nowMs }], ofFile: 0, given: 0, isShared: false }
  const first = restoredRevision(facts, nowMs + 1_000)
  expect(first).toBeGreaterThanOrEqual(nowMs * 1000 + 1e9)
  expect(restoredRevision(facts, nowMs + 2_000)).toBeGreaterThan(first + 100_000)
})

test('a merged file is no ceiling for later restores, and no shared number may be below it', () => {
  const facts = { known: [], ofFile: nowMs * 1000, given: 0, isShared: false }
  expect(restoredRevision(facts, nowMs + 1)).toBe((nowMs + 1) * 1000)
  expect(() => restoredRevision({ ...facts, given: nowMs * 1000 - 1, isShared: true }, nowMs)).toThrow('too low')
})

test.each([undefined, 1, (nowMs - 2 * 86_400_000) * 1000])(
  'several members are refused with minRevision %s, and take the number that the error names at any time of the day',
  async (minRevision) => {
    const { files, restore } = await backedUp()
    const peers = { a: 'a:1', b: 'b:1' }
    await expect(restore('a', { peers, minRevision })).rejects.toThrow(`--min-revision ${nowMs * 1000} `)
    expect(await files.list('a')).toEqual([])
    await restore('a', { peers, minRevision: nowMs * 1000 })
    await restore('b', { peers, minRevision: nowMs * 1000, clock: clockAt(nowMs + 3_600_000) })
    expect(await files.readFile('a/seed-revision')).toEqual(await files.readFile('b/seed-revision'))
  },
)

test('a restore that would lose the secrets of apps is refused, unless it says so or is a trial', async () => {
  const { files, restore, start } = await backedUp((node) => settingsOf(node).set('password', 'p', { secret: true }))
  await expect(restore('new')).rejects.toThrow(/secrets of default\/shop are lost: .*--keys.*--lose-secrets/)
  expect(await files.list('new')).toEqual([])
  await restore('lost', { loseSecrets: true })
  await restore('drill', { trial: true })
  await restore('new', { keys: 'old' })
  expect(await settingsOf(await start('new', encrypted)).get('password')).toBe('p')
})

test('settings whose secrets have been replaced need no cluster secret', async () => {
  const { restore } = await backedUp(async (node) => {
    await settingsOf(node).set('password', 'p', { secret: true })
    await settingsOf(node).set('password', 'sealed', { secret: false })
  })
  await expect(restore('new')).resolves.toMatchObject({ inviteAnew: [] })
})

test('replicas do not restore a plain archive whose apps have secrets', async () => {
  const world = await used(['a'])
  const auth = { namespaceKey: async () => new Uint8Array(32) }
  await settingsOf({ store: world.at('a').store, auth }).set('password', 'p', { secret: true })
  await world.write('second')
  await world.wipe('a')
  const node = await world.start('a')
  await expect(node.ready({ timeoutMs: 20_000 })).rejects.toThrow('no cluster is founded (InvalidArgument)')
  expect(world.lines.join()).toContain('--lose-secrets')
})
