/**
 * The system calls that make a write durable on each platform. A test cannot see whether a sync gets past the drive's
 * cache, so it checks the calls.
 */
import fs from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { levelFactory, nodeFiles } from '../../src/disk/index.ts'

const real = { open: fs.open, fdatasync: fs.fdatasync, openDirectory: fs.promises.open }
const opened: number[] = []
const synced: string[] = []

/** Notes the calls that reach the system. */
function listen(): void {
  Object.assign(fs, {
    open: (path: string, flags: number, mode: number, done: never): void => {
      opened.push(flags)
      real.open(path, flags, mode, done)
    },
    fdatasync: (descriptor: number, done: fs.NoParamCallback): void => {
      synced.push('file')
      real.fdatasync(descriptor, done)
    },
  })
  fs.promises.open = (path, flags) => {
    synced.push('directory')
    return real.openDirectory(path, flags)
  }
  syncBuiltinESMExports()
}

const { platform } = process
const pretend = (value: string): void => void Object.defineProperty(process, 'platform', { value })
let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'durable-'))
  opened.length = synced.length = 0
  listen()
})
afterEach(async () => {
  pretend(platform)
  Object.assign(fs, { open: real.open, fdatasync: real.fdatasync })
  fs.promises.open = real.openDirectory
  syncBuiltinESMExports()
  await rm(root, { recursive: true, force: true })
})

describe.runIf(platform === 'linux')('a write that is said to be durable', () => {
  test.each([
    ['linux', true, []],
    ['darwin', false, ['file']],
    ['win32', false, ['file']],
  ])('on %s is synced by the system: %s, else by a call of its own', async (name, bySystem, expected) => {
    pretend(name)
    const file = await nodeFiles.open(`${root}/a`, { create: true, durableWrites: true })
    await file.write(0, Uint8Array.of(1))
    await file.sync()
    await file.close()
    const [flags = 0] = opened
    expect((flags & fs.constants.O_DSYNC) !== 0).toBe(bySystem)
    expect(synced).toEqual(expected)
  })

  test.each([
    ['linux', []],
    ['darwin', ['directory']],
  ])('to the state database on %s empties the cache of the drive where LevelDB does not', async (name, expected) => {
    const db = await levelFactory.open(`${root}/db`, { create: true })
    pretend(name)
    await db.batch([{ key: Uint8Array.of(1), value: Uint8Array.of(1) }], { sync: false })
    expect(synced).toEqual([])
    await db.batch([{ key: Uint8Array.of(2), value: Uint8Array.of(2) }], { sync: true })
    expect(synced).toEqual(expected)
    await db.close()
  })
})
