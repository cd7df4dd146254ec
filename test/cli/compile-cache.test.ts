import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { privateCacheDirectory } from '../../src/cli/compile-cache.ts'

const user = process.geteuid()
let parent, directory

beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'nitrostate-cache-'))
  directory = join(parent, `nitrostate-compile-cache-${user}`)
})
afterEach(() => rmSync(parent, { recursive: true }))

test('the directory is made for its user alone, and is used again', () => {
  expect([privateCacheDirectory(parent, user), privateCacheDirectory(parent, user)]).toEqual([directory, directory])
  expect(statSync(directory).mode & 0o777).toBe(0o700)
})

test('a directory that somebody else owns is not used', () => {
  mkdirSync(join(parent, `nitrostate-compile-cache-${user + 1}`), 0o700)
  expect(privateCacheDirectory(parent, user + 1)).toBeUndefined()
})

test('a directory that others can write to is not used', () => {
  mkdirSync(directory)
  chmodSync(directory, 0o777)
  expect(privateCacheDirectory(parent, user)).toBeUndefined()
})

test.each([
  ['link', () => symlinkSync(parent, directory)],
  ['file', () => writeFileSync(directory, '', { mode: 0o600 })],
])('a %s in its place is not used', (_kind, make) => {
  make()
  expect(privateCacheDirectory(parent, user)).toBeUndefined()
})

test('without a temporary folder there is no cache, and no error', () => {
  expect(privateCacheDirectory(join(parent, 'missing'), user)).toBeUndefined()
})
