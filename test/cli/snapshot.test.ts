/** How the CLI's backup commands report paths that are not usable backup files. */
import { chmod, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../src/node/index.ts'
import { nodeFiles, saveSnapshotFile } from '../../src/disk/index.ts'
import * as etcd from '../disk/etcd/snapshot-file.ts'
import { runInHarness } from './harness.ts'

let root: string
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'snapshot-'))
})
afterAll(() => rm(root, { recursive: true, force: true }))

test('a directory in place of the file is named before anything is fetched', async () => {
  const { code, err, connections } = await runInHarness(['snapshot', 'save', root])
  expect({ code, connections }).toEqual({ code: 1, connections: [] })
  expect(err).toContain(`${root} is a directory; name a file in it, such as ${root}/backup.snap`)
  expect((await runInHarness(['snapshot', 'verify', root])).err).toContain(`${root} is a directory, not a file`)
})

test('an interrupted save leaves no file', async () => {
  const folder = await mkdtemp(join(root, 'saves-'))
  const node = await openNode({})
  onTestFinished(() => node.close())
  let interrupt: (() => void) | undefined
  async function* snapshot(options) {
    for await (const chunk of node.admin.snapshot(options)) {
      yield chunk
      interrupt?.()
    }
  }
  const options = { node, admin: { snapshot }, onInterrupt: (given) => (interrupt = given) }
  const { code } = await runInHarness(['snapshot', 'save', join(folder, 'a')], options)
  expect([code, await readdir(folder)]).toEqual([130, []])
})

test('a restore for replicas takes no name or address, and prints no line for a lone server', async () => {
  const file = join(root, 'replicas.snap')
  const node = await openNode({ dataDir: join(root, 'old') })
  await node.ready()
  await saveSnapshotFile(nodeFiles, file, node.admin.snapshot())
  await node.close()
  const restore = ['snapshot', 'restore', file, '--data-dir', join(root, 'replica')]
  for (const partial of ['--name=a', '--listen=a:1', '--peers=a=a:1']) {
    expect(await runInHarness([...restore, partial])).toMatchObject({ code: 2, err: expect.stringContaining('both') })
  }
  const { code, out, err } = await runInHarness(restore)
  expect(code).toBe(0)
  expect(out).toMatch(/cluster id +chosen at the first start/)
  expect(err).toContain('start all replicas with their usual discover')
  expect(err).not.toContain('nitrostate server')
})

test.each([
  ['a named member', ['--name=n1', '--listen=n1:2379']],
  ['replicas', []],
])('a restore from etcd for %s prints the flags of the guide for moving', async (name, flags) => {
  const file = join(root, 'etcd.db')
  await writeFile(file, etcd.snapshot({ key: [etcd.put(2, 'a', 'v')] }))
  const guide = await readFile(new URL('../../docs/operating/moving-from-etcd.md', import.meta.url), 'utf8')
  const { err } = await runInHarness(['snapshot', 'restore', file, '--data-dir', join(root, name), ...flags])
  expect(err).toContain(/--etcd-compatible --.*\w/.exec(guide)[0])
})

// Root can read every file. The test is then omitted rather than skipped, because a skipped test means missing test
// data.
test.each(process.getuid?.() === 0 ? [] : ['secret.snap'])(
  '%s may not be read, and is not taken for its directory',
  async (name) => {
    const file = join(root, name)
    await writeFile(file, '')
    await chmod(file, 0)
    const target = ['--name', 'n1', '--data-dir', join(root, 'n1'), '--listen', '127.0.0.1:7401']
    expect((await runInHarness(['snapshot', 'restore', file, ...target])).err).toContain(
      `this user may not read ${file}`,
    )
  },
)
