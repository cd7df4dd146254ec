/**
 * `keep.js die DIR` stores what 0.3.0 has added, saves an encrypted backup, and then ends as the loss of power would end it.
 * `keep.js read DIR` prints what the node and the backup hold. It adds to `../0.1.0/keep.ts`, and may use the same directory.
 * It stores no certificates, because they expire.
 */
import { join } from 'node:path'
import { openNode, restoreSnapshot } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import { kill, logger, neverFlush } from '../0.2.0/engine/members.ts'
import { command } from './command.ts'
import { collections } from './state/collections.ts'
import { documents } from './state/documents.ts'
import { jobs } from './state/jobs.ts'
import { diary, programs } from './state/programs.ts'
import { settings } from './state/settings.ts'
import type { Context } from './state/subject.ts'

const [mode = 'read', parent = 'kept'] = process.argv.slice(2)
const directory = join(parent, 'third')
const [file, keyFile] = [join(directory, 'backup.age'), join(directory, 'backup.key')]
const member = { name: 'n1', listen: '127.0.0.1:0' }
// Encrypted data cannot be compressed, so the subjects with megabytes of data are written after the backup.
const inBackup = [programs, collections, jobs]
const afterBackup = [settings, documents]

if (mode === 'die') await withNode('node', write)
await withNode('node', async (context) => {
  for (const step of ['read', 'extend', 'read'] as const)
    for (const subject of [...inBackup, ...afterBackup]) await subject[step](context)
})
console.log('-- the backup')
await restoreSnapshot({ ...member, file, keyFile, dataDir: join(directory, 'restored') })
await withNode('restored', async (context) => {
  for (const step of ['read', 'extend'] as const) for (const subject of inBackup) await subject[step](context)
})

async function withNode(folder: string, use: (context: Context) => Promise<void>): Promise<void> {
  const dataDir = join(directory, folder)
  await using node = await openNode({
    ...member,
    dataDir,
    programs: [diary],
    callTimeoutMs: 1000,
    timeoutMs: 60_000,
    logger,
    sizes: neverFlush,
  })
  await node.ready()
  await using app = createApp({ name: 'shop', cluster: node, timeoutMs: 60_000, logger })
  await use({ node, app, dataDir, directory })
}

async function write(context: Context): Promise<void> {
  for (const subject of inBackup) await subject.write(context)
  const key = await command('snapshot key', keyFile)
  await command(`snapshot save --encrypt-to ${key} --endpoints ${context.node.address}`, file)
  for (const subject of afterBackup) await subject.write(context)
  kill()
}
