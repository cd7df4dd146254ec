import { cpSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../src/node/index.ts'
import { DirectoryWatch } from '../../src/replica/scrub/directory-watch.ts'
import { nodeFiles } from '../../src/disk/index.ts'

function newPath() {
  const room = mkdtempSync(join(tmpdir(), 'nitrostate-gone-'))
  onTestFinished(() => rmSync(room, { recursive: true }))
  return join(room, 'data')
}

const mishaps = {
  deleted: (path: string) => rmSync(path, { recursive: true }),
  emptied: (path: string) => readdirSync(path).forEach((name) => rmSync(join(path, name), { recursive: true })),
  renamed: (path: string) => renameSync(path, `${path}.old`),
  'replaced by its copy': (path: string) => {
    renameSync(path, `${path}.old`)
    cpSync(`${path}.old`, path, { recursive: true })
  },
}

test.each(Object.entries(mishaps))('a node stops when its directory is %s', async (_name, happen) => {
  const dataDir = newPath()
  const node = await openNode({ dataDir })
  onTestFinished(() => node.close())
  await node.store.put('a', '1')
  happen(dataDir)
  expect(await node.stopped).toMatchObject({ code: 'DirectoryUnusable', details: { path: dataDir } })
  await expect(node.store.put('a', '2')).rejects.toMatchObject({ code: 'Closed' })
})

test('a directory counts as gone only if two looks in a row miss it', async () => {
  const looks = [false, true, false, true, false, false]
  const failures = []
  let at = 0
  const watch = new DirectoryWatch({
    wakeParts() {},
    ports: { clock: { monotonicMs: () => at * 1_000 }, files: { track: () => async () => looks[at] } },
    settings: { dataDir: 'data' },
    failed: () => failures.push(at),
  })
  for (; at < looks.length; at++) {
    watch.tick()
    await Promise.resolve()
  }
  expect(failures).toEqual([5])
})

test('neither a write nor an error of the system counts as the loss of a file', async () => {
  const path = newPath()
  writeFileSync(path, 'a')
  const isInPlace = nodeFiles.track!(path)
  writeFileSync(path, 'more')
  expect(await isInPlace()).toBe(true)
  // A link to itself makes `stat` fail with ELOOP.
  renameSync(path, `${path}.old`)
  symlinkSync(path, path)
  expect(await isInPlace()).toBe(true)
})
