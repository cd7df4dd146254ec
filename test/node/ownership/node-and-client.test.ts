/** Changes to the data that a node or client was given or has returned alter neither its answers nor the state. */
import { expect, test } from 'vitest'
import { methodsDeclaredIn } from '../../options/surface.ts'
import { CallsWorld } from '../calls/samples.ts'
import { expectNoDifference } from './run.ts'

const exempt = [
  // These neither take nor return data that can be changed.
  /\.(close|return|subscribe|requestProgress|consumed|throwIfLost|keyText|__@asyncDispose@\d+)$/,
  /^(Entry.(text|json)|LeaderView.text|OnceJob.stop|Assignment.leave|RefusedChange.retry|KeptCopy.(read|resend|discard))$/,
  /^(LiveDocument.undoStack|DocumentUndo.(undo|redo))$/,
  // These return handles of nitrostate/crdt, which test/crdt covers.
  /^(LiveDocument|DocumentReading).(counter|\w+WinsFlag|\w+WinsSet|tree|text|epoch)$/,
  // These return queues, which test/queues covers.
  /^(Node|Client).queue$/,
  // A transaction reads its parts when it is committed, and the tour destroys them then.
  /^((Store)?Txn.(if|then|else)|Op.result)$/,
  // No node or client has these interfaces.
  /^(DocumentEvents|WatchListener|PeerOfTls|PlainSync|PlainLeader)\./,
]

test("destroying the data of every method of Raft's leader changes nothing", async () => {
  const called = await expectNoDifference('raft', 'the leader')
  const methods = [...methodsDeclaredIn(/src\/(api\/.*|node\/node|node\/auth\/node-for|client\/client)\.ts$/)]
  expect(methods).toContain('Store.put')
  expect(methods.filter((name) => !called.has(name) && !exempt.some((pattern) => pattern.test(name)))).toEqual([])
})

test('destroying the data of every method of a member on BFT changes nothing', async () => {
  await expectNoDifference('bft', 'a member')
})

test('entries goes on with the next page after the keys of a page were overwritten', async () => {
  using world = new CallsWorld()
  await using node = await world.open('a')
  await Promise.all(Array.from({ length: 1_001 }, (_, at) => node.store.put(`k${at}`, '')))
  const seen = []
  for await (const { key } of node.store.entries()) seen.push(key.fill(0xff))
  expect(seen).toHaveLength(1_001)
})
