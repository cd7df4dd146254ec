/**
 * What 0.5.0 has added to the state: `state.js MODE DIRECTORY ADDRESS LAST_FLAG`. The modes that write hold back the flags above LAST_FLAG.
 *
 *   close     writes, saves a backup, and closes with everything in the state database
 *   kill      writes, and is killed without a flush
 *   read      prints what is stored, goes on working, restarts, and prints again
 *   restore   does the same with a node that it makes from the backup
 */
import { ok } from 'node:assert'
import { join } from 'node:path'
import { restoreSnapshot, saveSnapshot } from 'nitrostate'
import { kill, neverFlush } from '../0.2.0/engine/members.ts'
import { until } from '../0.2.0/engine/output.ts'
import type { Context } from '../0.3.0/state/subject.ts'
import { withNode } from '../0.4.0/shop.ts'
import { read, readAndExtend, write } from './shop.ts'

const [mode = '', directory = '', listen = '', lastFlag] = process.argv.slice(2)
const member = { name: 'n1', listen, dataDir: join(directory, mode === 'restore' ? 'new' : 'n1') }
const writer = { ...member, flagsUpTo: Number(lastFlag) }
const file = join(directory, 'backup')

if (mode === 'restore') await restoreSnapshot({ ...member, file })
if (mode === 'close') await withNode(writer, writeAndFlush)
else if (mode === 'kill') await withNode({ ...writer, sizes: neverFlush }, writeAndDie)
else {
  await withNode(member, readAndExtend)
  console.log('-- after a restart')
  await withNode(member, read)
}

async function writeAndFlush(context: Context): Promise<void> {
  const { node } = context
  await write(context, writer.flagsUpTo)
  const end = node.status().appliedIndex
  await saveSnapshot(node, file)
  await until('the node has flushed', () => node.status().durableAppliedIndex >= end)
}

async function writeAndDie(context: Context): Promise<void> {
  const { node } = context
  const start = node.status().appliedIndex
  await write(context, writer.flagsUpTo)
  ok(node.status().durableAppliedIndex <= start, 'the node has flushed its state')
  kill()
}
