import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../src/index.ts'

function project() {
  const root = mkdtempSync(join(tmpdir(), 'nitrostate-build-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  mkdirSync(join(root, '.next'))
  return (path) => join(root, path)
}

test('a node or replica refuses to begin its data in a folder that a build empties, also through a link', async () => {
  const at = project()
  symlinkSync(at('.next'), at('link'))
  mkdirSync(at('.next/prepared'))
  writeFileSync(at('.next/prepared/.gitkeep'), '')
  for (const path of ['.next/standalone/data', '.output/server/data', 'link/data', '.next/prepared'])
    await expect(openNode({ dataDir: at(path) })).rejects.toThrow('which the next build empties')
  const replica = {
    discover: '127.0.0.1:1',
    voters: 1,
    listen: '127.0.0.1:0',
    joinSecret: '0123456789abcdef'.repeat(4),
  }
  await expect(openNode({ ...replica, dataDir: at('.next/data') })).rejects.toThrow('which the next build empties')
  expect(existsSync(at('.output'))).toBe(false)
})

test('a link may lead out of such a folder, and data that lies in one still opens', async () => {
  const at = project()
  mkdirSync(at('.next-data'))
  symlinkSync(at('.next-data'), at('.next/link'))
  const first = await openNode({ dataDir: at('.next/link') })
  await first.store.put('a', '1')
  await first.close()
  renameSync(at('.next-data'), at('.next/data'))
  await using second = await openNode({ dataDir: at('.next/data') })
  expect((await second.store.get('a')).text()).toBe('1')
})
