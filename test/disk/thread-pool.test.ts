import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { BlockingThread } from '../../src/disk/adapters/blocking-thread.ts'
import { ThreadPool, threadPool } from '../../src/disk/adapters/thread-pool.ts'
import { nodeFiles, nodeSecrets } from '../../src/disk/index.ts'
import { testFiles } from '../compliance/files.ts'
import { openOn, settled } from './harness.ts'

describe('the choice between pool and thread', () => {
  function setUp() {
    const world = { isFull: false, canStart: true, threads: 0, probes: [], timers: [] }
    const pool = new ThreadPool({
      later: (run) => world.timers.push(run),
      probe: (done) => world.probes.push(done),
      async startThread(replied) {
        world.replied = replied
        if (!world.canStart) throw new Error('EMFILE')
        world.threads++
        return { stop: () => world.threads-- }
      },
    })
    async function pass(ms) {
      for (; ms > 0; ms -= 25) {
        if (!world.isFull) for (const done of world.probes.splice(0)) done()
        for (const tick of world.timers.splice(0)) tick()
      }
      await settled()
    }
    const others = { workload: 'commits', inThread: async () => 'thread', takeOver: async () => 'taken over' }
    const run = (result = Promise.resolve('pool')) => pool.run({ ...others, inPool: () => result })
    return { pool, world, pass, run, hang: () => run(new Promise(() => {})) }
  }

  test('quick calls cause no probe and leave no timer, and a slow disk starts no thread', async () => {
    const { world, pass, run, hang } = setUp()
    await run()
    await pass(25)
    expect([world.probes, world.timers]).toEqual([[], []])
    void hang()
    await pass(10_000)
    expect([await run(), world.threads]).toEqual(['pool', 0])
  })

  test('calls leave a full pool, and return after five quiet minutes', async () => {
    const { world, pass, run, hang } = setUp()
    world.isFull = true
    const queued = hang()
    await pass(125)
    expect([await run(), await queued]).toEqual(['thread', 'taken over'])
    world.isFull = false
    await pass(299_000)
    expect([await run(), world.threads]).toEqual(['thread', 1])
    await pass(2_000)
    expect([await run(), world.threads]).toEqual(['pool', 0])
  })

  test('a write that moves to a thread is excused only while it makes progress', async () => {
    const { pool, world, pass } = setUp()
    const hang = () => new Promise(() => {})
    world.isFull = true
    void pool.run({ workload: 'commits', inPool: hang, takeOver: hang })
    await pass(125)
    world.replied()
    expect(pool.isLeaving).toBe(true)
    await pass(200)
    expect(pool.isLeaving).toBe(false)
  })

  test('the pool serves while no thread can be started', async () => {
    const { world, pass, run, hang } = setUp()
    Object.assign(world, { isFull: true, canStart: false })
    const queued = hang()
    await pass(125)
    expect(await run()).toBe('pool')
    world.canStart = true
    await pass(5_000)
    expect(await queued).toBe('taken over')
  })
})

describe('with a full pool', () => {
  let thread, root, run
  beforeAll(async () => void (thread = await BlockingThread.start()))
  afterAll(() => thread.stop())
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'pool-'))
    run = vi.spyOn(threadPool, 'run').mockImplementation((call) => call.inThread(thread))
  })
  afterEach(() => {
    run.mockRestore()
    rmSync(root, { recursive: true })
  })

  /** The next call stays queued until the returned function is called. */
  function delayNextCall() {
    let land, queued
    const turn = new Promise((resolve) => (land = resolve))
    run.mockImplementationOnce((call) => {
      queued = turn.then(call.inPool)
      queued.catch(() => {})
      return call.takeOver(thread, queued)
    })
    return () => (land(), Promise.allSettled([queued]))
  }
  async function create(name) {
    const file = await nodeFiles.open(`${root}/${name}`, { create: true, durableWrites: true, isLog: true })
    onTestFinished(() => file.close())
    await file.write(0, utf8('....'))
    return file
  }
  const onDisk = () => readdirSync(root).map((name) => `${name}: ${readFileSync(`${root}/${name}`, 'utf8')}`)

  testFiles('node, in a thread', async () => ({ files: nodeFiles, root }))

  test('a write that lands late does not undo newer ones, also in a renamed file', async () => {
    const file = await create('next')
    await nodeFiles.rename(`${root}/next`, `${root}/log`)
    const land = delayNextCall()
    await file.write(1, utf8('aa'))
    await file.write(2, utf8('b'))
    expect(await land()).toMatchObject([{ status: 'fulfilled' }])
    expect(onDisk()).toEqual(['log: .ab.'])
  })

  test('a file that goes on in a copy does not count as lost, until it is', async () => {
    const file = await create('log')
    const isInPlace = nodeFiles.track(`${root}/log`)
    const land = delayNextCall()
    await file.write(0, utf8('a'))
    await land()
    expect(await isInPlace()).toBe(true)
    rmSync(`${root}/log`)
    expect(await isInPlace()).toBe(false)
  })

  test('if no copy can be made, the queued write counts', async () => {
    const file = await create('log')
    mkdirSync(`${root}/copy-of-log`)
    const land = delayNextCall()
    await Promise.all([file.write(0, utf8('a')), land()])
    expect(readFileSync(`${root}/log`, 'utf8')).toBe('a...')
  })

  test('writes go to the copy if its rename succeeds but reports a failure', async () => {
    const file = await create('log')
    async function call(name, ...args) {
      const result = await thread.call(name, ...args)
      if (name === 'renameSync') throw new Error('ENOENT')
      return result
    }
    run.mockImplementationOnce(({ takeOver, inPool }) => takeOver({ call }, inPool()))
    await file.write(0, utf8('a'))
    await file.write(1, utf8('b'))
    expect(onDisk()).toEqual(['log: ab..'])
  })

  test('a folder outside the data directory shares no thread with it', async () => {
    for (const folder of ['data/log', 'data-backups']) mkdirSync(`${root}/${folder}`, { recursive: true })
    await create('data/log/witness')
    async function workloadsIn(folder) {
      run.mockClear()
      const file = await nodeFiles.open(`${folder}/a`, { create: true })
      onTestFinished(() => file.close())
      await file.sync()
      await nodeFiles.rename(`${folder}/a`, `${folder}/b`)
      for (const method of ['syncDirectory', 'space', 'list']) await nodeFiles[method](folder)
      for (const method of ['readFile', 'readUncached', 'remove']) await nodeFiles[method](`${folder}/b`, 0, 1)
      return [...new Set(run.mock.calls.map(([{ workload }]) => workload))]
    }
    expect(await workloadsIn(`${root}/data`)).toEqual(['commits', 'files'])
    expect(await workloadsIn(`${root}/data-backups`)).toEqual(['elsewhere'])
  })

  test('a file that has taken the name is left alone', async () => {
    const file = await create('log')
    rmSync(`${root}/log`)
    writeFileSync(`${root}/log`, 'other')
    const land = delayNextCall()
    await Promise.all([file.write(0, utf8('a')), land()])
    expect(onDisk()).toEqual(['log: other'])
  })

  test('a rename that lands late does not take the next file of that name', async () => {
    await (await create('next')).write(0, utf8('kept'))
    const land = delayNextCall()
    await nodeFiles.rename(`${root}/next`, `${root}/log`)
    const next = create('next')
    await settled()
    await nodeFiles.list(root)
    await Promise.all([land(), next])
    expect(onDisk()).toEqual(['log: kept', 'next: ....'])
  })

  test('opening a log removes a copy that a crash has left', async () => {
    await (await openOn(nodeFiles, { directory: root, create: true })).close()
    writeFileSync(`${root}/log/copy-of-witness`, 'half')
    await (await openOn(nodeFiles, { directory: root })).close()
    expect(readdirSync(`${root}/log`)).toEqual(['wal-000000000001', 'witness'])
  })

  test('password hashes and uncached reads are the same as in the pool', async () => {
    writeFileSync(`${root}/a`, 'abcdefg'.repeat(1000))
    const results = async () => [
      ...(await nodeSecrets.derive(utf8('password'), utf8('salt'), { logN: 4, r: 8, p: 1 })),
      ...(await nodeFiles.readUncached(`${root}/a`, 4000, 5000)),
    ]
    const inThread = await results()
    run.mockRestore()
    expect(inThread).toEqual(await results())
  })
})
