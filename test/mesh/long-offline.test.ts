/** Long histories and large messages of devices that have worked in a mesh without a cluster. */
import { expect, test, vi } from 'vitest'
import { below } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { untilCritical } from '../../src/documents/offline/upload-cut.ts'
import { newWriter } from '../../src/documents/pending-changes.ts'
import type { PendingChange } from '../../src/documents/pending-changes.ts'
import { rebase } from '../../src/documents/rebase.ts'
import { LongMessages } from '../../src/documents/rooms/long-messages.ts'
import type { PartMessage } from '../../src/documents/rooms/messages.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'
import { MeshFixture } from './fixture.ts'

test('the history of a device that is gone arrives although the cluster drops its own after each request', async () => {
  const shed = new MeshFixture()
  const [a, b] = [await shed.device('a'), await shed.device('b')]
  await shed.time.pass(2_000)
  for (let round = 0; round < 8; round++) {
    for (let i = 0; i < 300; i++) for (const { note } of [a, b]) note.change((doc) => doc.counter('n').add(1))
    await shed.time.pass(1_500)
  }
  await b.kill()
  const merge = shed.log.command.bind(shed.log)
  shed.log.command = (...args) => merge(...args).finally(() => shed.forget())
  a.online()
  await shed.time.pass(5_000)
  expect([shed.log.value('n'), a.warnings]).toEqual([{ n: 4_800 }, []])
  expect(shed.log.merges.length).toBeGreaterThan(2)
})

test('a request ends at the last version that all later changes have seen: seed 1', () => {
  const random = seededRandom(1)
  for (let run = 0; run < 30; run++) {
    const docs = [1, 2, 3].map((replica) => new Doc({ replica }))
    const all = new Doc({ replica: 9 })
    const changes = Array.from({ length: 14 }, () => {
      const doc = docs[below(random, 3)]
      if (below(random, 3) > 0) doc.merge(all)
      all.apply(doc.transact((one) => one.counter('n').add(1)) as Uint8Array)
      return { writer: doc, upTo: doc.version().get(doc.replica) as number, past: doc.version() }
    })
    const isCritical = (length: number): boolean =>
      changes
        .slice(length)
        .every(({ past }) => changes.slice(0, length).every((one) => (past.get(one.writer.replica) ?? 0) >= one.upTo))
    const expected = [8, 7, 6, 5, 4, 3, 2, 1].find(isCritical) ?? 8
    expect(untilCritical(all, new Map(), changes.slice(0, 8))).toHaveLength(expected)
  }
})

test('the changes of many runs of a program are rebased without a copy of the document', () => {
  let old = new Doc({ replica: 1 })
  const changes: PendingChange[] = []
  for (let replica = 1; replica <= 6; replica++) {
    old = old.fork(replica)
    const writer = newWriter(replica)
    for (let from = 0; from < 10; from++) {
      const update = old.transact((doc) => doc.text('t').insert(doc.text('t').length, String(from)))
      changes.push({ writer, from, upTo: from + 1, bytes: 1, update, receipts: [], isInitial: false })
    }
  }
  const log = new Doc({ replica: 99 })
  const copies = [vi.spyOn(old, 'fork'), vi.spyOn(old, 'at')]
  const options = { kept: [], takesOver: true, writer: newWriter(99), random: () => 1, nowMs: 0 }
  const { pending } = rebase(old, changes, log, options)
  expect([log.value(), pending.length]).toEqual([old.value(), 60])
  expect(copies.flatMap(({ mock }) => mock.calls)).toHaveLength(0)
})

test('changes of a device that is gone, which the cluster can no longer take, are rebased by a peer', async () => {
  const shed = new MeshFixture()
  const [a, b, c] = [await shed.device('a'), await shed.device('b'), await shed.device('c')]
  for (const host of ['a', 'b']) shed.network.partition('c', host)
  c.online()
  c.type('office')
  b.type('last words')
  const merged = b.note['pipeline'].copy.doc.fork(0)
  merged.merge(c.note['pipeline'].copy.doc.fork(1))
  await shed.time.pass(5_000)
  await b.kill()
  shed.forget()
  a.online()
  await shed.time.pass(5_000)
  expect([shed.log.value('n'), a.warnings]).toEqual([merged.value(), []])
})

test('a device without a cluster gets a document that is longer than a message of the mesh', async () => {
  const shed = new MeshFixture()
  const a = await shed.device('a')
  a.online()
  const random = seededRandom(1)
  for (let i = 0; i < 11; i++) a.note.change((doc) => doc.map('images').set(`${i}`, random.bytes(200_000)))
  await shed.time.pass(3_000)
  shed.forget()
  await a.kill()
  shed.disks.clear()
  const again = await shed.device('a')
  again.online()
  const b = await shed.device('b')
  await shed.time.pass(10_000)
  expect(b.note.map('images').keys()).toHaveLength(11)
})

test('a long message arrives whole or not at all, and a stalled transfer makes way for the next', async () => {
  const time = new VirtualTime()
  const received: Uint8Array[] = []
  let losesAt = 3
  const deliver = (to: () => LongMessages) => (_: string, message: PartMessage) =>
    void (losesAt-- !== 0 && time.after(1, () => to().receive('peer', message)))
  const sender: LongMessages = new LongMessages(time, { send: deliver(() => receiver), received: () => undefined }, 3)
  const receiver = new LongMessages(time, { send: deliver(() => sender), received: (_, one) => received.push(one) }, 3)
  const bytes = Uint8Array.of(1, 2, 3, 4, 5, 6, 7)
  for (const ms of [100, 10_000]) {
    sender.send('peer', bytes)
    await time.pass(ms)
    expect(received).toEqual([])
  }
  sender.send('peer', bytes)
  await time.pass(100)
  expect([received, receiver.isReceiving]).toEqual([[bytes], false])
})
