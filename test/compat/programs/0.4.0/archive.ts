/**
 * The archive of a continuous backup: `archive.js MODE DIRECTORY ADDRESS`. The modes that write hold back the flags of later releases.
 *
 *   begin      ships a backup, and then writes and ships the changes
 *   continue   goes on working on the same node and archive
 *   read       prints the state at the end of each of those modes, and that of a replica which restores the archive by itself
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { restoreSnapshot } from 'nitrostate'
import { command } from '../0.3.0/command.ts'
import { continuousBackup, makeKey, restoringReplica, shipped } from './backups.ts'
import { takeSteps, withNode } from './shop.ts'

const [mode = '', directory = '', listen = ''] = process.argv.slice(2)
const pathOf = (name: string): string => join(directory, name)
const [archive, keyFile] = [pathOf('archive'), pathOf('backup.key')]

if (mode === 'begin') await makeKey(directory)
await (mode === 'read' ? read() : write())

function write(): Promise<void> {
  const backup = continuousBackup(directory)
  return withNode({ name: 'n1', listen, dataDir: pathOf('n1'), flagsUpTo: 23, backup }, async (context) => {
    await shipped(context)
    const { revision } = await context.node.store.put('mode', mode)
    await writeFile(pathOf('revision'), String(revision))
    await takeSteps(context, mode === 'begin' ? 'write' : 'extend')
    await shipped(context)
  })
}

async function read(): Promise<void> {
  await command('snapshot list --key-file', keyFile, archive)
  await readPoint('earlier', '--before', await readFile(pathOf('revision'), 'utf8'))
  await readPoint('newest')
  console.log('-- an automatic restore')
  await withNode(restoringReplica(directory, listen), (context) => takeSteps(context, 'read'))
}

async function readPoint(point: string, ...flags: readonly string[]): Promise<void> {
  console.log(`-- the ${point} point`)
  const file = pathOf(`${point}.age`)
  const member = { name: 'n1', listen, dataDir: pathOf(point) }
  await command('snapshot merge --key-file', keyFile, archive, file, ...flags)
  await restoreSnapshot({ ...member, file, keyFile })
  await withNode(member, (context) => takeSteps(context, 'read'))
}
