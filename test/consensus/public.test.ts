/** A user drives Raft as `consensus/README.md` shows, with nothing but the names of the entry point. */
import { expect, test } from 'vitest'
import {
  ByteReader,
  ByteWriter,
  MemoryStorage,
  RawNode,
  confChangeOf,
  decodeMessage,
  encodeMessage,
} from '../../consensus/public.ts'

test('three members that exchange bytes elect a leader', () => {
  const peers = [{ id: 1 }, { id: 2 }, { id: 3 }]
  const members = peers.map(({ id }) => {
    const storage = new MemoryStorage()
    const node = new RawNode({ id, electionTick: 10, heartbeatTick: 1, storage, random: () => 3 * (id - 1) })
    node.bootstrap(peers)
    return { node, storage }
  })
  const network: Uint8Array[] = []
  for (let round = 0; round < 30; round++) {
    for (const { node, storage } of members) {
      node.tick()
      while (node.hasReady()) {
        const ready = node.ready()
        if (ready.hardState !== undefined) storage.setHardState(ready.hardState)
        storage.append(ready.entries)
        for (const message of ready.messages) {
          const writer = new ByteWriter()
          encodeMessage(writer, message)
          network.push(writer.take())
        }
        for (const change of ready.committedEntries.flatMap((entry) => confChangeOf(entry) ?? []))
          node.applyConfChange(change)
        node.advance()
      }
    }
    for (const bytes of network.splice(0)) {
      const message = decodeMessage(new ByteReader(bytes))
      members[message.to - 1].node.step(message)
    }
  }
  expect(members.map(({ node }) => node.status().lead)).toEqual([1, 1, 1])
})
