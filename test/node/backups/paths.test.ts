/** Folders whose path has `..` after a missing folder or after a symbolic link. */
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { runShellCommand } from '../../../src/node/backups/command.ts'
import { BackupFolder } from '../../../src/node/backups/folder.ts'
import { openNode, recoverCluster, restoreSnapshot, saveSnapshot } from '../../../src/node/index.ts'
import { nodeFiles } from '../../../src/disk/index.ts'

const sizes = { logSegmentBytes: 1 << 20 }
let home: string
// `join` would remove the dots.
const at = (name: string) => `${home}/${name}`

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'paths-'))
  await mkdir(at('far/deep'), { recursive: true })
  await symlink(at('far/deep'), at('link'))
})
afterEach(() => rm(home, { recursive: true }))

async function leaveDataAndBackup(dataDir: string) {
  await using node = await openNode({ dataDir, sizes })
  await node.store.put('k', 'v')
  await saveSnapshot(node, at('backup'))
}

describe.skipIf(process.platform === 'win32').each([
  ['missing/../x', 'x'],
  ['link/../x', 'far/x'],
  ['missing/../link/../x', 'far/x'],
])('%s is the folder %s', (given, real) => {
  test('for scheduled backups and the command that ships them', async () => {
    const folder = new BackupFolder(nodeFiles, at(given), '0'.repeat(16))
    await folder.prepare()
    await writeFile(folder.pathOf('a'), 'content')
    const { output } = await runShellCommand('cat "$1"', folder.pathOf('a'), new AbortController().signal)
    expect([output, await readdir(at(real))]).toEqual(['content', ['a']])
  })

  test('for a node, a restore and a recovery', async () => {
    await leaveDataAndBackup(at(`${given}/old`))
    await restoreSnapshot({ file: at('backup'), dataDir: at(`${given}/restored`) })
    await recoverCluster({ directories: [at(`${given}/old`)], dataDir: at(`${given}/recovered`) })
    for (const name of ['restored', 'recovered']) expect(await readdir(at(`${real}/${name}`))).toContain('seed')
  })

  test('whose files neither a restore nor a recovery replaces', async () => {
    await leaveDataAndBackup(at('old'))
    await mkdir(at(real))
    await writeFile(at(`${real}/identity`), '')
    const dataDir = at(given)
    await expect(recoverCluster({ directories: [at('old')], dataDir })).rejects.toThrow('is not empty')
    await expect(restoreSnapshot({ file: at('backup'), dataDir })).rejects.toThrow('is not empty')
    expect(await readdir(at(real))).toEqual(['identity'])
  })
})
