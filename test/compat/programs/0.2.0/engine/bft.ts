/**
 * A BFT cluster: `bft.js MODE DIRECTORY ADDRESS...`.
 *
 *   close     writes, saves a backup, and closes with everything in the state database
 *   kill      writes without flushing, and is killed as soon as the last write is final, which is then in the members' votes alone
 *   read      prints what is stored, goes on working, restarts, and prints again
 *   restore   does the same with a cluster of one member that it makes from the backup
 */
import { ok } from 'node:assert'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { defineProgram } from 'nitrostate'
import type { Metrics, Node, NodeOptions } from 'nitrostate'
import { closeMembers, kill, neverFlush, openMembers, restoreBackup, saveBackup } from './members.ts'
import type { Members } from './members.ts'
import { print, printVarying, until } from './output.ts'

const [mode = '', directory = '', ...addresses] = process.argv.slice(2)

const counter = defineProgram({
  name: 'counter',
  version: 1,
  methods: {
    add(tx, by: number) {
      const next = Number(new TextDecoder().decode(tx.get('counted'))) + by
      tx.put('counted', String(next))
      return next
    },
  },
})

/** A member that sends a stored vote with a signature that no longer fits is cut off by the others. */
let peersCutOff = 0
const metrics: Metrics = {
  add(name, amount = 1) {
    if (name === 'nitrostate_bft_peers_cut_off_total') peersCutOff += amount
  },
  set() {},
  observe() {},
}
const options: NodeOptions = { consensus: 'bft', programs: [counter], metrics }

if (mode === 'read') await read(directory, addresses)
else if (mode === 'restore') await read(await restoreBackup(directory, addresses[0] ?? ''), addresses.slice(0, 1))
else await write()

async function write(): Promise<void> {
  const members = await openMembers(directory, addresses, { ...options, sizes: mode === 'kill' ? neverFlush : {} })
  const [node] = members
  const incarnations = members.map((member) => [member.status().name, member.status().incarnation])
  writeFileSync(join(directory, 'incarnations.json'), JSON.stringify(Object.fromEntries(incarnations)))
  const start = node.status().appliedIndex
  for (const [at, member] of members.entries()) {
    await member.store.put(`from/n${at + 1}`, 'first')
    await member.store.put(`from/n${at + 1}`, 'second')
    await member.programs.call('counter', 'add', 10)
  }
  await node.store.delete('from/n2')
  await node.leases.grant({ ttl: 1_000_000_000, id: 77 })
  await node.store.put('leased', 'for a long time', { lease: 77 })
  await node.sync.latch('latch', { count: 3 }).countDown()
  if (mode === 'kill') return killAtLastWrite(members, start)

  await node.store.put('last', 'the last write')
  const end = node.status().appliedIndex
  await until('all members have flushed', () => members.every((one) => one.status().durableAppliedIndex >= end))
  await saveBackup(node, directory)
  await closeMembers(members)
}

/** Members write a final block to their logs only after a pause, so none has done so when the first of them applies it. */
async function killAtLastWrite(members: Members, start: number): Promise<void> {
  const end = members[0].status().appliedIndex
  await until('all logs have the earlier writes', () => members.every((one) => one.status().lastIndex >= end))
  for (const member of members) ok(member.status().durableAppliedIndex <= start, 'a member has flushed its state')
  const seen = members.map(async (member) => {
    for await (const { events } of member.store.watch({ key: 'last' })) if (events.length > 0) kill()
  })
  await Promise.race([...seen, members[0].store.put('last', 'the last write')])
  kill()
}

async function read(folder: string, listens: readonly string[]): Promise<void> {
  const members = await openMembers(folder, listens, options)
  await until('the last write is there', async () => (await members[0].store.get('last')) !== undefined)
  await show(members)
  console.log('-- work goes on')
  print('counted', await members[0].programs.call('counter', 'add', 2))
  await members[0].leases.revoke(77)
  await members[0].store.put('from/n1', 'third')
  await closeMembers(members)

  console.log('-- after a restart')
  const restarted = await openMembers(folder, listens, options)
  await show(restarted)
  await closeMembers(restarted)
}

/** Prints the keys, which all members must have alike, and whether anybody has been taken for a liar. */
async function show(members: Members): Promise<void> {
  const [first = [], ...others] = await Promise.all(members.map(entriesOf))
  for (const { key, value, version, lease, modRevision } of first) {
    print(key, { value, version, lease })
    printVarying(key, modRevision)
  }
  print('latch', await members[0].sync.latch('latch', { count: 3 }).left())
  const isAgreed = others.every((entries) => JSON.stringify(entries) === JSON.stringify(first))
  print('members', { isAgreed, peersCutOff, lies: members.flatMap((member) => member.status().evidence ?? []) })
}

interface Row {
  readonly key: string
  readonly value: string
  readonly version: number
  readonly lease: number
  readonly modRevision: number
}

async function entriesOf(node: Node): Promise<Row[]> {
  const rows: Row[] = []
  for await (const entry of node.store.entries()) {
    const { version, lease, modRevision } = entry
    rows.push({ key: entry.keyText(), value: entry.text(), version, lease, modRevision })
  }
  return rows
}
