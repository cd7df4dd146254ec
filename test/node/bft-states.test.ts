/**
 * BFT state transfer: how a member obtains a verified state when the others have dropped the log entries that it needs.
 */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { fromLatin1, latin1, text } from '../../base/index.ts'
import type { KvRecord, KvSnapshot } from '../../base/index.ts'
import { EntryBuilder } from '../../execution/index.ts'
import type { Node } from '../../src/node/index.ts'
import { FinalLog } from '../../src/replica/simplex/final-log.ts'
import { Checkpoints } from '../../src/replica/simplex/checkpoints.ts'
import { SnapshotSender, nodeCrypto } from '../../src/disk/index.ts'
import { bftOptions } from '../execution/bft-harness.ts'
import { MachineHarness, put } from '../execution/harness.ts'
import type { Disk } from '../execution/harness.ts'
import { change, operator } from './signed-members.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']
const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
const sizes = { logSegmentBytes: 1 << 16, logRetainBytes: 1 << 14, logRetainEntries: 20 }

let world: World
let nodes: Node[]

beforeEach(async () => {
  world = new World()
  world.usual = { consensus: 'bft', sizes, operator }
  nodes = await world.form(...names)
  const [a, , , d] = nodes as [Node, Node, Node, Node]
  await a.store.put('k', 'before')
  await d.close()
  for (let at = 0; at < 100; at++) await a.store.put(`k${at}`, 'x'.repeat(1_000))
  await world.pass(2_000)
})

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
  vi.restoreAllMocks()
})

async function back(): Promise<Node> {
  const d = await world.open('d', { peers })
  nodes[3] = d
  await d.ready()
  return d
}

/** Forges a self-consistent state at the same log position, with different content. */
async function* forged(view: KvSnapshot): AsyncGenerator<readonly KvRecord[]> {
  const disk: Disk = new Map()
  for await (const page of view.pages()) for (const [key, value] of page) disk.set(latin1(key), value)
  const { appliedIndex, appliedTerm, configuration } = new MachineHarness(
    { ...bftOptions, capacity: undefined, activate: false },
    disk,
  ).machine
  const box = new MachineHarness({ capacity: undefined, activate: false })
  const { machine } = box
  machine.applyConfiguration(1, appliedTerm, configuration)
  const entry = new EntryBuilder()
  entry.add(put('k99', 'forged'))
  while (machine.appliedIndex < appliedIndex) {
    machine.startEntry(machine.appliedIndex + 1, appliedTerm, entry.finish(0, 0))
    while (machine.step(() => {}));
    machine.finishEntry()
  }
  box.flush()
  yield [...box.disk].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, value]) => [fromLatin1(key), value])
}

/** Makes the first member that sends a state send a forged one. Returns a function that counts the transfers. */
function firstLies(): () => number {
  let sent = 0
  const { stream } = SnapshotSender.prototype
  vi.spyOn(SnapshotSender.prototype, 'stream').mockImplementation(function (this: SnapshotSender) {
    if (++sent > 1) return stream.call(this)
    const { head, view } = this as unknown as { head: SnapshotSender['head']; view: KvSnapshot }
    const source = { head, crypto: nodeCrypto, view: { pages: () => forged(view), close: () => view.close() } }
    return stream.call(new SnapshotSender(source))
  })
  return () => sent
}

test('a state that somebody has made up is not taken, and the next member is asked', async () => {
  const sent = firstLies()
  const d = await back()
  expect(await valueOf(d, 'k99')).toBe('x'.repeat(1_000))
  expect(sent()).toBe(2)
})

test('a member that has lost its directory gets the right state, too, after the members have changed', async () => {
  const [a, b, c] = nodes as [Node, Node, Node]
  const e = await world.open('e', { join: ['a:1'] })
  nodes[3] = e
  await change(a, { joining: [e] })
  await e.ready()
  world.disks.delete('d')
  const d = await world.open('d', { join: ['b:1'] })
  nodes.push(d)
  const sent = firstLies()
  await change(b, { joining: [d], leaving: ['d'] })
  await d.ready()
  expect(await valueOf(d, 'k99')).toBe('x'.repeat(1_000))
  expect(sent()).toBe(2)
  // Five members tolerate one failure, so progress shows that the new member votes.
  await c.close()
  await d.store.put('k', 'after')
  expect(await valueOf(a, 'k')).toBe('after')
})

test('the state is that at a mark in the log, while others write on', async () => {
  const marks = vi.spyOn(Checkpoints.prototype, 'expect')
  const [a] = nodes as [Node]
  let isBack = false
  const writing = (async () => {
    for (let at = 0; !isBack; at++) await a.store.put(`k${at % 100}`, `new ${at}`)
  })()
  const d = await back()
  await valueOf(d, 'k')
  isBack = true
  await writing
  expect(marks).toHaveBeenCalled()
  await a.store.put('k', 'after')
  expect(await valueOf(d, 'k')).toBe('after')
  expect(await valueOf(d, 'k99')).toBe(await valueOf(a, 'k99'))
})

test('nothing has to be ordered for it: perhaps the member is needed for that', async () => {
  const [a, , c] = nodes as [Node, Node, Node]
  await c.close()
  const d = await back()
  await a.store.put('k', 'after')
  expect(await valueOf(d, 'k')).toBe('after')
  expect(await valueOf(d, 'k99')).toBe('x'.repeat(1_000))
})

test('who is told too little of what came before its state asks for the rest, and votes at once', async () => {
  const [a, , c] = nodes as [Node, Node, Node]
  const { historyFrom } = FinalLog.prototype
  vi.spyOn(FinalLog.prototype, 'historyFrom').mockImplementation(function (this: FinalLog, index) {
    return historyFrom.call(this, index, 0)
  })
  await c.close()
  const d = await back()
  const { term } = await a.admin.status()
  await a.store.put('k', 'after')
  expect(await valueOf(d, 'k')).toBe('after')
  expect((await a.admin.status()).term - term).toBeLessThan(8)
})

async function valueOf({ store }: Node, key: string): Promise<string | undefined> {
  const record = await store.get(key)
  return record && text(record.value)
}
