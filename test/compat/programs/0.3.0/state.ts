/**
 * What 0.3.0 has added to the state of an encrypted node: `state.js MODE DIRECTORY ADDRESS`.
 *
 *   close     writes, waits for a scheduled and encrypted backup, and closes with everything in the state database
 *   kill      writes, and is killed without a flush
 *   read      prints what is stored, goes on working, restarts, and prints again
 *   restore   does the same with a node that it makes from the backup and its key
 *   recover   does the same with a node that it makes from the old data directory
 */
import { ok } from 'node:assert'
import { join } from 'node:path'
import { openNode, recoverCluster, restoreSnapshot } from 'nitrostate'
import type { NodeOptions } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import { kill, logger, neverFlush } from '../0.2.0/engine/members.ts'
import { until } from '../0.2.0/engine/output.ts'
import { command } from './command.ts'
import { collections } from './state/collections.ts'
import { documents } from './state/documents.ts'
import { jobs } from './state/jobs.ts'
import { diary, programs } from './state/programs.ts'
import { settings } from './state/settings.ts'
import type { Context } from './state/subject.ts'
import { trust } from './state/trust.ts'

const [mode = '', directory = '', listen = ''] = process.argv.slice(2)
const subjects = [programs, settings, collections, jobs, documents, trust]
const original = join(directory, 'n1')
const dataDir = mode === 'restore' || mode === 'recover' ? join(directory, 'new') : original
const [file, keyFile] = [join(directory, 'backup.age'), join(directory, 'backup.key')]
const member = { name: 'n1', dataDir, listen }
const code = { programs: [diary], callTimeoutMs: 1000 }
const minRevision = 5_000_000_000

if (mode === 'restore') await restoreSnapshot({ ...member, file, keyFile, minRevision })
if (mode === 'recover') await recoverCluster({ ...member, ...code, directories: [original] })
if (mode === 'close' || mode === 'kill') await withNode(write, { sizes: mode === 'kill' ? neverFlush : {} })
else await read()
if (mode === 'close') await backUp()

async function withNode(use: (context: Context) => Promise<void>, options: NodeOptions = {}): Promise<void> {
  await using node = await openNode({ ...member, ...code, tls: 'on', timeoutMs: 60_000, logger, ...options })
  await node.ready()
  await using app = createApp({ name: 'shop', cluster: node, timeoutMs: 60_000, logger })
  await use({ node, app, dataDir, directory })
}

async function write(context: Context): Promise<void> {
  const { node } = context
  const start = node.status().appliedIndex
  for (const subject of subjects) await subject.write(context)
  const end = node.status().appliedIndex
  if (mode === 'close') return until('the node has flushed', () => node.status().durableAppliedIndex >= end)
  ok(node.status().durableAppliedIndex <= start, 'the node has flushed its state')
  kill()
}

async function backUp(): Promise<void> {
  const encryptTo = [await command('snapshot key', keyFile)]
  const ship = `cp "$1" "${file}.new" && mv "${file}.new" "${file}"`
  const backup = { dir: join(directory, 'backups'), everyMs: 1000, keep: 2, encryptTo, command: ship }
  await withNode(({ node }) => until('there is a backup', () => node.status().backup?.last !== undefined), { backup })
}

async function read(): Promise<void> {
  await withNode(async (context) => {
    ok(mode !== 'restore' || context.node.status().revision >= minRevision, 'the revision is too low')
    for (const subject of subjects) await subject.read(context)
    console.log('-- work goes on')
    for (const subject of subjects) await subject.extend(context)
  })
  console.log('-- after a restart')
  await withNode(async (context) => {
    for (const subject of subjects) await subject.read(context)
  })
}
