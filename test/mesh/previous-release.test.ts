/** The messages by which devices of this build and of release 0.5.0 work in one mesh. */
import { expect, test } from 'vitest'
import { silentMetrics } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { decode, encode, roomMessage } from '../../net/gossip/codec.ts'
import { Relay } from '../../net/gossip/rooms.ts'
import { Documents } from '../../src/documents/index.ts'
import { MeshFixture } from './fixture.ts'

/** The first bytes of the messages, as release 0.5.0 numbers them. */
const tags = { plainUpdate: 1, whole: 2, update: 7, takesRebased: 8 }

test.each([tags.plainUpdate, tags.update])('a device takes the update with the tag %i', async (tag) => {
  const shed = new MeshFixture()
  const ports = shed.portsOf('a')
  const relay = new Relay({ ...ports, metrics: silentMetrics, spread: () => undefined })
  const documents = new Documents({ engine: shed.log, ports, lines: [relay.localConnection('member')] })
  await documents.presence('n')
  const note = await shed.time.until(documents.doc('n'))
  await shed.time.pass(300)
  const writer = new Doc({ replica: 1 })
  writer.text('body').insert(0, 'hello')
  const update = writer.commit()
  const bytes = Uint8Array.of(tag, 0, 0, 0, update.length, ...update)
  relay.receive('b', encode(roomMessage, { type: 'tell', room: 'n', seat: 'w', to: '', isChange: true, bytes }))
  await shed.time.pass(500)
  expect(note.text('body').toString()).toBe('hello')
})

test('before a snapshot, a device says that it takes rebased changes and that the log refuses their rivals', async () => {
  const shed = new MeshFixture()
  const told = []
  shed.passes = (frame) => {
    const tell = decode(roomMessage, frame)
    if (tell?.type === 'tell') told.push([...tell.bytes.subarray(0, 2)])
    return true
  }
  const ann = await shed.device('a')
  ann.online()
  await shed.time.until(ann.type('Plan.').anchored())
  shed.forget()
  await ann.kill()
  shed.disks.clear()
  const [ben, cy] = [await shed.device('b'), await shed.device('c')]
  shed.network.partition('b', 'c')
  ben.online()
  await shed.time.pass(1_000)
  shed.network.healAll()
  await shed.time.pass(30_000)
  expect(cy.text).toBe('Plan.')
  expect(told[told.findIndex(([tag]) => tag === tags.whole) - 1]).toEqual([tags.takesRebased, 1])
})
