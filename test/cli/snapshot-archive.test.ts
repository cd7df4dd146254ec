/** What the CLI says about the usual mistakes with a continuous backup. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ArchiveWorld } from '../node/backups/archive-world.ts'
import { runInHarness } from './harness.ts'

let root: string
const files: [name: string, bytes: Uint8Array][] = []
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'archive-'))
  await using world = new ArchiveWorld()
  for (const name of ['a', 'b', 'c']) {
    const node = await world.start(name)
    await world.pass(1_000)
    await node.store.put('k', name)
    await node.close()
  }
  for (const name of await world.files.list('archive'))
    files.push([name, await world.files.readFile(`archive/${name}`)])
})
afterAll(() => rm(root, { recursive: true, force: true }))

async function folderWith(name: string, wanted = /./): Promise<string> {
  const folder = join(root, name)
  await mkdir(folder)
  for (const [file, bytes] of files) if (wanted.test(file)) await writeFile(join(folder, file), bytes)
  return folder
}

const snapshot = (...args: string[]) => runInHarness(['snapshot', ...args])

test('a folder in place of a backup leads to the merge', async () => {
  for (const args of [['verify'], ['restore', '--data-dir', join(root, 'none')], ['revert', '--all', '--from']])
    expect((await snapshot(...args, root)).err).toMatch(/hint: .*snapshot merge FOLDER FILE/)
})

test('a backup without the changes beside it is not restored, and a revert from it warns', async () => {
  const [whole, start] = [await folderWith('whole'), await folderWith('start', /^backup|-0{8}\./)]
  const base = files[0][0]
  const restore = (folder: string) => snapshot('restore', join(folder, base), '--data-dir', `${folder}-data`)
  expect(await restore(whole)).toMatchObject({ code: 2, err: expect.stringContaining('lacks the later changes') })
  expect(await restore(start)).toMatchObject({ code: 0, err: expect.not.stringContaining('Warning') })
  expect((await snapshot('revert', '--all', '--from', join(whole, base))).err).toContain('lacks the later changes')
})

test('an archive that cannot be read is not given up as damaged', async () => {
  const folder = await folderWith('partial', /^changes/)
  for (const { err } of [await snapshot('list', folder), await snapshot('merge', folder, join(root, 'out'))])
    expect(err).toContain('hint: check --key-file, or fetch the archive again')
})

test('the spans are listed from the oldest to the newest', async () => {
  const { out } = await snapshot('list', await folderWith('listed'), '-o', 'json')
  expect(JSON.parse(out).map(({ member }) => member)).toEqual(['a', 'b', 'c'])
})
