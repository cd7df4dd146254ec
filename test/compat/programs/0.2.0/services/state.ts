/**
 * What an app stores in an encrypted node: `state.js MODE DIRECTORY ADDRESS`.
 *
 *   close     writes, saves a backup, and closes with everything in the state database
 *   kill      writes, and is killed with everything in the log alone
 *   read      prints what is stored, goes on working, restarts, and prints again
 *   restore   does the same with a node that it makes from the backup and the old member's keys
 */
import { ok } from 'node:assert'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { openNode, restoreSnapshot } from 'nitrostate'
import type { Node } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import type { App } from 'nitrostate/service'
import { kill, logger, neverFlush } from '../engine/members.ts'
import { until } from '../engine/output.ts'
import { answers, handlers } from './answers.ts'
import { records } from './records.ts'
import { settings } from './settings.ts'
import { streams } from './streams.ts'

const [mode = '', directory = '', listen = ''] = process.argv.slice(2)
const subjects = [streams, records, settings, answers]
const original = join(directory, 'n1')
const dataDir = mode === 'restore' ? join(directory, 'restored') : original
const backup = join(directory, 'backup')

if (mode === 'restore') await restoreSnapshot({ file: backup, dataDir, name: 'n1', listen, keys: original })
if (mode === 'close' || mode === 'kill') await withApp(write)
else await read()

async function withApp(use: (app: App, node: Node) => Promise<void>): Promise<void> {
  const sizes = mode === 'kill' ? neverFlush : {}
  await using node = await openNode({ name: 'n1', dataDir, listen, tls: 'on', timeoutMs: 60_000, logger, sizes })
  await node.ready()
  await until('the cluster can encrypt secrets', () => node.auth.namespaceKey('shop').then(Boolean, () => false))
  await using app = createApp({ name: 'till', namespace: 'shop', cluster: node, timeoutMs: 60_000 }).handle(handlers)
  await app.start()
  await use(app, node)
}

async function write(app: App, node: Node): Promise<void> {
  const start = node.status().appliedIndex
  for (const subject of subjects) await subject.write(app)
  const end = node.status().appliedIndex
  if (mode === 'kill') {
    ok(node.status().durableAppliedIndex <= start, 'the node has flushed its state')
    return kill()
  }
  await until('the node has flushed', () => node.status().durableAppliedIndex >= end)
  const executable = fileURLToPath(new URL('../.bin/nitrostate', import.meta.resolve('nitrostate/package.json')))
  await promisify(execFile)(process.execPath, [executable, 'snapshot', 'save', backup, '--data-dir', dataDir])
}

async function read(): Promise<void> {
  await withApp(async (app) => {
    for (const subject of subjects) await subject.read(app)
    console.log('-- work goes on')
    for (const subject of subjects) await subject.extend(app)
  })
  console.log('-- after a restart')
  await withApp(async (app) => {
    for (const subject of subjects) await subject.read(app)
  })
}
