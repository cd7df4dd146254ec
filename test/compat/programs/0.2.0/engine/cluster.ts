/**
 * Documents, Yjs documents, draws and deployed programs in a cluster with Raft: `cluster.js MODE DIRECTORY ADDRESS...`.
 *
 *   close     writes, saves a backup, and closes with everything in the state database
 *   kill      writes, and is killed with everything in the log alone
 *   read      prints what is stored, goes on working, restarts, and prints again
 *   restore   does the same with a cluster that it makes from the backup
 */
import { ok } from 'node:assert'
import type { Metrics } from 'nitrostate'
import { documents } from './documents.ts'
import { draws } from './draws.ts'
import { closeMembers, kill, neverFlush, openMembers, restoreBackup, saveBackup } from './members.ts'
import type { Members } from './members.ts'
import { modules } from './modules.ts'
import { until } from './output.ts'
import type { Context } from './subject.ts'
import { yjs } from './yjs.ts'

const [mode = '', directory = '', ...addresses] = process.argv.slice(2)
// Documents come last, since the leader folds those that have rested for a minute.
const subjects = [draws, modules, yjs, documents]

let folds = 0
const metrics: Metrics = {
  add(name, amount = 1) {
    if (name === 'nitrostate_documents_folds_total') folds += amount
  },
  set() {},
  observe() {},
}

if (mode === 'read') await read(directory, addresses)
else if (mode === 'restore') await read(await restoreBackup(directory, addresses[0] ?? ''), addresses.slice(0, 1))
else await write()

function contextOf([node]: Members): Context {
  return { node, directory, isRestored: mode === 'restore', folds: () => folds }
}

async function write(): Promise<void> {
  const members = await openMembers(directory, addresses, { metrics, sizes: mode === 'kill' ? neverFlush : {} })
  const start = members[0].status().appliedIndex
  for (const subject of subjects) await subject.write(contextOf(members))
  const end = members[0].status().appliedIndex
  if (mode === 'kill') {
    for (const node of members) ok(node.status().durableAppliedIndex <= start, 'a member has flushed its state')
    return kill()
  }
  await until('all members have flushed', () => members.every((node) => node.status().durableAppliedIndex >= end))
  await saveBackup(members[0], directory)
  await closeMembers(members)
}

async function read(folder: string, listens: readonly string[]): Promise<void> {
  const members = await openMembers(folder, listens)
  for (const subject of subjects) await subject.read(contextOf(members))
  console.log('-- work goes on')
  for (const subject of subjects) await subject.extend(contextOf(members))
  await closeMembers(members)

  console.log('-- after a restart')
  const restarted = await openMembers(folder, listens)
  for (const subject of subjects) await subject.read(contextOf(restarted))
  await closeMembers(restarted)
}
