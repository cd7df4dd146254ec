/** What root writes into the data directory of another user, as under `sudo`. Only root can run these tests. */
import { chownSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { openNode, recoverCluster, restoreSnapshot, saveSnapshot } from '../../src/node/index.ts'

describe.runIf(process.geteuid?.() === 0)('as root', () => {
  let room: string
  const at = (path: string) => join(room, path)
  const ofUser = (name: string) => {
    mkdirSync(at(name))
    chownSync(at(name), 1234, 5678)
    return at(name)
  }
  const ownersIn = (directory: string) => {
    const found = readdirSync(directory, { recursive: true }).map((name) => lstatSync(join(directory, String(name))))
    return [...new Set(found.map(({ uid, gid }) => `${uid}:${gid}`))]
  }

  beforeAll(async () => {
    room = mkdtempSync(join(tmpdir(), 'nitrostate-root-'))
    await using node = await openNode({ dataDir: at('old') })
    await node.store.put('order', 'paid')
    await saveSnapshot(node, at('backup.snap'))
  })
  afterAll(() => rmSync(room, { recursive: true }))

  const restore = (dataDir: string) => restoreSnapshot({ file: at('backup.snap'), dataDir })
  const recover = (dataDir: string) => recoverCluster({ directories: [at('old')], dataDir })

  test.each([
    ['restore', restore],
    ['recovery', recover],
  ])('a %s leaves its files to the owner of the directory, or of the one above a new directory', async (name, make) => {
    await make(ofUser(name))
    await make(join(ofUser(`above-${name}`), 'new/data'))
    expect([ownersIn(at(name)), ownersIn(at(`above-${name}`))]).toEqual([['1234:5678'], ['1234:5678']])
  })

  test('a node warns only in the directory of another user', async () => {
    const warn = vi.fn()
    const logger = { ...silentLogger, warn, child: () => logger }
    for (const dataDir of [at('own'), ofUser('foreign')]) await (await openNode({ dataDir, logger })).close()
    const warnings = warn.mock.calls.filter(([, message]) => message.includes('runs as root'))
    expect(warnings.map(([fields]) => fields.dataDir)).toEqual([at('foreign')])
  })
})
