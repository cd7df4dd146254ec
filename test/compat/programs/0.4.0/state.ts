/**
 * What 0.4.0 has added to the state: `state.js MODE DIRECTORY ADDRESS`.
 *
 *   close     writes, saves a backup, and closes with everything in the state database
 *   hold      does the same, and holds back the flags of later releases
 *   kill      writes, and is killed without a flush
 *   read      prints what is stored, goes on working, restarts, and prints again; it must follow the writing within five minutes
 *   restore   does the same with a node that it makes from the backup
 */
import { ok } from 'node:assert'
import { join } from 'node:path'
import { restoreSnapshot, saveSnapshot } from 'nitrostate'
import { kill, neverFlush } from '../0.2.0/engine/members.ts'
import { until } from '../0.2.0/engine/output.ts'
import type { Context } from '../0.3.0/state/subject.ts'
import { takeSteps, withNode } from './shop.ts'
import { sessionsOf } from './state/sessions.ts'

const [mode = '', directory = '', listen = ''] = process.argv.slice(2)
const member = { name: 'n1', listen, dataDir: join(directory, mode === 'restore' ? 'new' : 'n1') }
const file = join(directory, 'backup')

if (mode === 'restore') await restoreSnapshot({ ...member, file })
if (mode === 'close') await withNode(member, write)
else if (mode === 'hold') await withNode({ ...member, flagsUpTo: 23 }, write)
else if (mode === 'kill') await withNode({ ...member, sizes: neverFlush }, write)
else await read()

async function write(context: Context): Promise<void> {
  const { node } = context
  const start = node.status().appliedIndex
  await takeSteps(context, 'write')
  const end = node.status().appliedIndex
  if (mode === 'kill') {
    ok(node.status().durableAppliedIndex <= start, 'the node has flushed its state')
    kill()
  }
  await saveSnapshot(node, file)
  await until('the node has flushed', () => node.status().durableAppliedIndex >= end)
}

async function read(): Promise<void> {
  await withNode(member, async (context) => {
    await sessionsOf(context).set('ended', { cookie: {}, user: 'back after the logout' })
    await takeSteps(context, 'read', 'extend')
  })
  console.log('-- after a restart')
  await withNode(member, (context) => takeSteps(context, 'read'))
}
