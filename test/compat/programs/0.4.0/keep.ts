/**
 * `keep.js die DIR` stores what 0.4.0 has added in the archive of a continuous backup, and then in a node that it kills before any flush.
 * `keep.js read DIR` prints what both hold. It adds to `../0.1.0/keep.ts`, and may use the same directory.
 */
import { rmSync } from 'node:fs'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { kill, neverFlush } from '../0.2.0/engine/members.ts'
import { continuousBackup, makeKey, restoringReplica, shipped } from './backups.ts'
import { takeSteps, withNode } from './shop.ts'

const [mode = 'read', parent = 'kept'] = process.argv.slice(2)
const directory = join(parent, 'fourth')
const memberIn = (folder: string) => ({ name: 'n1', listen: '127.0.0.1:0', dataDir: join(directory, folder) })

if (mode === 'die') await write()
await withNode(memberIn('node'), (context) => takeSteps(context, 'read', 'extend', 'read'))
console.log('-- the archive')
await withNode(restoringReplica(directory, await freeAddress()), (context) => takeSteps(context, 'read', 'extend'))

async function write(): Promise<void> {
  await makeKey(directory)
  const backup = continuousBackup(directory)
  await withNode({ ...memberIn('lost'), backup }, async (context) => {
    await shipped(context)
    await takeSteps(context, 'write')
    await shipped(context)
  })
  for (const folder of ['lost', 'backups']) rmSync(join(directory, folder), { recursive: true })
  await withNode({ ...memberIn('node'), sizes: neverFlush }, (context) => takeSteps(context, 'write').then(kill))
}

async function freeAddress(): Promise<string> {
  await using server = createServer()
  await new Promise<void>((listening) => void server.listen(0, '127.0.0.1', listening))
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}
