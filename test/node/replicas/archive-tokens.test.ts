/** Fencing tokens across clusters that are lost before their first backup, while each start has an earlier clock. */
import { describe, expect, test } from 'vitest'
import { replaceFile } from '../../../base/index.ts'
import { revisionAbove } from '../../../src/node/first-revision.ts'
import { mergeArchive } from '../../../src/node/backups/archive/index.ts'
import { Bucket } from '../../sim/replicas/archive.ts'
import { Replicas } from './world.ts'

const dayMs = 86_400_000
const never = () => new Promise(() => {})
const onlyRecords = (upload, path) => (path.includes('/founding-') ? upload() : Promise.reject(new Error('no')))

class Losses extends Replicas {
  bucket = new Bucket()
  backup = {}
  offsetMs = 0
  token = 0
  ship = onlyRecords

  constructor(hosts = ['a']) {
    super({ discover: hosts.map((host) => `${host}:1`), voters: hosts.length })
    this.hosts = hosts
    const { wallMs } = this.clock
    this.clock.wallMs = () => wallMs() + this.offsetMs
  }

  override start(host: string) {
    const usual = this.bucket.optionsFor(this.disk(host), this.time)
    const ship = (path, signal) => this.ship(() => usual.ship(path), path, signal)
    return super.start(host, { backup: { ...usual, ship, mustExist: false, ...this.backup } })
  }

  async loseAll() {
    await this.wipe(...this.nodes.keys())
    this.offsetMs -= dayMs
    for (const host of this.hosts) await this.start(host)
  }

  /** Takes some locks, and returns how far the first token is above the last one before. */
  async rise() {
    await this.ready(...this.hosts)
    const take = () => this.at('a').sync.withLock('lock', (lock) => lock.token)
    const rise = (await take()) - this.token
    for (let count = 0; count < 2; count++) this.token = await take()
    return rise
  }

  async shipBackup() {
    this.ship = (upload) => upload()
    await this.loseAll()
    await this.until(() => this.at('a').status().backup?.shipped !== undefined)
    await this.rise()
    this.ship = onlyRecords
  }

  async riseAfterLoss() {
    await this.loseAll()
    return this.rise()
  }
}

describe.each(['an empty archive', 'a backup'])('after %s, tokens rise', (content) => {
  async function begin(hosts?: string[]) {
    const world = new Losses(hosts)
    if (content === 'a backup') await world.shipBackup()
    return world
  }

  test.each(['whole', 'by a list'])('through repeated losses, if it is fetched %s', async (mode) => {
    const world = await begin(mode === 'whole' ? ['a', 'b', 'c'] : ['a'])
    if (mode !== 'whole') world.backup = { list: async () => [...world.bucket.stored.keys()] }
    for (let loss = 0; loss < 3; loss++) expect(await world.riseAfterLoss()).toBeGreaterThan(0)
  })

  test('although the clock jumps ahead between the record and the founding', async () => {
    const world = await begin()
    world.ship = (upload, path) => onlyRecords(upload, path).then(() => (world.offsetMs = 100 * dayMs))
    expect(await world.riseAfterLoss()).toBeGreaterThan(0)
    expect(await world.riseAfterLoss()).toBeGreaterThan(0)
  })

  test('although the founder ends between the record and the founding', async () => {
    const world = await begin()
    world.lines.length = 0
    await world.loseAll()
    await world.until(() => world.lines.some((line) => line.includes('agreeing on the founding list')))
    await world.kill('a')
    const disk = world.disk('a')
    world.disks.delete('a')
    expect(await world.riseAfterLoss()).toBeGreaterThan(0)
    await world.kill('a')
    world.disks.set('a', disk)
    await world.start('a')
    expect(await world.rise()).toBeGreaterThan(0)
    expect(await world.riseAfterLoss()).toBeGreaterThan(0)
  })

  test.each(['fails', 'hangs'])('and the replica says why it waits, if an upload %s and lands late', async (how) => {
    const world = await begin()
    const uploads = new Map()
    world.ship = (_, path, signal) => {
      if (path.includes('/founding-')) uploads.set(path.split('/')[1], signal)
      return how === 'hangs' ? never() : Promise.reject(new Error('denied'))
    }
    await world.loseAll()
    if (how === 'hangs') {
      await expect(world.at('a').ready({ timeoutMs: 10_000 })).rejects.toThrow('shipping the record')
      await world.pass(50_000)
    }
    await world.until(() => world.at('a').status().waiting.includes('no cluster is founded (Unavailable)'))
    expect(world.lines.join()).toContain('must be saved and shipped first')
    expect([...uploads.values()].map(({ aborted }) => aborted)).toEqual([true])
    expect(await world.disk('a').list('backups')).toEqual([])
    world.ship = onlyRecords
    expect(await world.rise()).toBeGreaterThan(0)
    for (const name of uploads.keys())
      for (const left of [name, `${name}.1f.partial`, `.${name}.x`]) world.bucket.stored.set(left, new Uint8Array())
    expect(await world.riseAfterLoss()).toBeGreaterThan(0)
  })
})

test('replicas that ship nothing keep tokens rising through their folder', async () => {
  const world = new Losses()
  world.backup = { ship: undefined }
  expect(await world.riseAfterLoss()).toBeGreaterThan(0)
  const records = (await world.disk('a').list('backups')).filter((name) => name.startsWith('founding-'))
  for (const name of records) world.bucket.stored.set(name, await world.disk('a').readFile(`backups/${name}`))
  expect(await world.riseAfterLoss()).toBeGreaterThan(0)
})

test('a merge by hand begins above a cluster that has shipped only its record', async () => {
  const world = new Losses()
  await world.shipBackup()
  expect(await world.riseAfterLoss()).toBeGreaterThan(0)
  const files = world.disk('operator')
  await files.makeDirectory('archive')
  for (const [name, bytes] of world.bucket.stored) await replaceFile(files, 'archive', name, bytes)
  await world.kill('a')
  const { minRevision } = await mergeArchive({ folder: 'archive', out: 'archive/merged', files, clock: world.clock })
  expect(minRevision).toBeGreaterThan(world.token)
})

test('each revision is a whole gap above the last, while clocks crawl or swing by centuries', () => {
  const known = [{ revision: 1.8e15, timeMs: 1.8e12 }]
  for (const timeMs of [1.8e12 + 1, ...Array.from({ length: 50 }, (_, at) => (at % 2) * 9e12)]) {
    const revision = revisionAbove(known, timeMs)
    expect(revision - known.at(-1).revision).toBeGreaterThanOrEqual(1e9)
    known.push({ revision, timeMs })
  }
})
