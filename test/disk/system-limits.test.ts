import { statfsSync } from 'node:fs'
import { describe, expect, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { OldFiles } from '../../src/replica/data/old-files.ts'
import { spaceOf } from '../../src/disk/adapters/file-system-space.ts'
import { levelError } from '../../src/disk/adapters/level.ts'
import { enforcedLimit } from '../../src/disk/adapters/memory-limit.ts'
import { MemoryFiles, diskError } from '../../src/disk/index.ts'

test.each([
  ['IO error: db/000005.log: Too many open files', 'write', 'DiskFailed'],
  ['IO error: db/000005.ldb: No file descriptors available', 'read', 'DiskFailed'],
  ['IO error: db/000005.ldb: Cannot allocate memory', 'read', 'DiskFailed'],
  ['IO error: db/000005.ldb: Stale file handle', 'read', 'DiskFailed'],
  ['IO error: db/000005.log: Input/output error', 'write', 'DiskFailed'],
  ['Array buffer allocation failed', 'read', 'DiskFailed'],
  ['IO error: db/LOCK: Operation not permitted', 'read', 'DirectoryUnusable'],
  ['IO error: db/000005.ldb: Input/output error', 'read', 'StateDamaged'],
  ['IO error: db/000005.ldb: No such file or directory', 'read', 'StateDamaged'],
  ['Corruption: bad entry in block', 'write', 'StateDamaged'],
])('LevelDB\'s "%s" in a %s is %s', (message, operation, code) => {
  expect(levelError(new Error(message), 'db', operation).code).toBe(code)
})

test('files that were set aside are kept if the system fails to read whose they are', async () => {
  const files = new MemoryFiles()
  await files.makeDirectory('data/set-aside/1')
  vi.spyOn(files, 'readFile').mockRejectedValue(diskError(new Error('ENOMEM'), 'read', 'identity'))
  await new OldFiles({ files, logger: silentLogger }, 'data').deleteThoseOf(new Uint8Array(16))
  expect(await files.list('data/set-aside')).toEqual(['1'])
})

describe('the limit of memory', () => {
  const none = '9223372036854771712'
  const limitOf = (reported, groups, files, mounts = '') =>
    enforcedLimit(reported, mounts, (path) =>
      path === '/proc/self/cgroup' ? groups : files[path.replace('/sys/fs/cgroup/', '')],
    )

  test('is not the reservation of cgroup v1, also where a container has only its own group mounted', () => {
    const mounts = '40 36 0:36 /docker/a /groups rw - cgroup cgroup rw,cpu,memory'
    const files = { '/groups/memory.limit_in_bytes': '900\n', '/groups/memory.soft_limit_in_bytes': '100\n' }
    expect(limitOf(100, '4:cpu,memory:/docker/a\n0::/\n', files, mounts)).toBe(900)
  })

  test('is that of a hidden parent in cgroup v1', () => {
    const files = {
      'memory/memory.limit_in_bytes': none,
      'memory/memory.stat': 'rss 1\nhierarchical_memory_limit 500\n',
    }
    expect(limitOf(Infinity, '4:memory:/ecs/task/a\n', files)).toBe(500)
  })

  test('is the least maximum or throttle of a group and its parents in cgroup v2', () => {
    const files = { 'pod/a/memory.max': 'max\n', 'pod/a/memory.low': '100\n', 'pod/memory.max': '700\n' }
    expect(limitOf(Infinity, '0::/pod/a\n', files)).toBe(700)
    expect(limitOf(Infinity, '0::/pod/a\n', { ...files, 'memory.high': '600\n' })).toBe(600)
  })

  test('is what Node reports where no group can be seen', () => {
    expect(limitOf(300, undefined, {})).toBe(300)
    expect(limitOf(300, '0::/../other\n', { 'memory.max': '100\n' })).toBe(300)
  })
})

test.runIf(process.platform === 'linux')('blocks of a disk are not counted in the size of a transfer', async () => {
  const stats = { bsize: 1 << 20, blocks: 10, bavail: 1, ffree: 5 }
  expect(await spaceOf('/proc', { ...stats, frsize: 512 })).toEqual({ totalBytes: 5120, freeBytes: 512, freeFiles: 5 })
  expect(await spaceOf('/proc', stats)).toMatchObject({ freeBytes: statfsSync('/proc').bsize })
  expect(await spaceOf('/proc/missing', stats)).toMatchObject({ mayBeOverstated: true })
})
