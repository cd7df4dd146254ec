/** Peers that join a room late and catch up from a member. */
import { expect, test } from 'vitest'
import { silentMetrics, text, utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { decode, encode, roomMessage } from '../../net/gossip/codec.ts'
import { PresenceQueue, Relay } from '../../net/gossip/rooms.ts'
import { Documents } from '../../src/documents/index.ts'
import { documentMessage } from '../../src/documents/rooms/messages.ts'
import { MeshFixture } from './fixture.ts'

test('a change whose writer has gone is taken although it comes before what it builds on', async () => {
  const fixture = new MeshFixture()
  const ports = fixture.portsOf('a')
  const relay = new Relay({ ...ports, metrics: silentMetrics, spread: () => undefined })
  const documents = new Documents({ engine: fixture.log, ports, lines: [relay.localConnection('member')] })
  await documents.presence('n')
  const note = await fixture.time.until(documents.doc('n'))
  const writer = new Doc({ replica: 1 })
  const [first, ...later] = ['1', '2', '3'].map((key, at) => {
    writer.text('body').insert(at, key)
    return writer.commit()
  })
  for (const update of [...later, first] as Uint8Array[]) {
    await fixture.time.pass(300)
    const bytes = encode(documentMessage, { type: 'update', created: 0, revision: 0, floorAt: 0, bytes: update })
    relay.receive('b', encode(roomMessage, { type: 'tell', room: 'n', seat: 'w', to: '', isChange: true, bytes }))
  }
  await fixture.time.pass(500)
  expect(note.text('body').toString()).toBe('123')
})

const show = (seat: string, state: string) => ({ type: 'show', room: 'r', seat, user: '', state: utf8(state) }) as const

/** Returns the frames sent to a link that has room for two. */
function paid(owed: PresenceQueue): string {
  const words: string[] = []
  owed.drain((frame) => {
    if (words.length === 2) return false
    const message = decode(roomMessage, frame)
    words.push(message?.type === 'show' ? `${message.seat}=${text(message.state)}` : 'reset')
    return true
  })
  return words.join(' ')
}

test('a member gets in parts what is more than its link takes, and of each seat the latest', () => {
  const owed = new PresenceQueue(() => ['a', 'b', 'c'].map((seat) => show(seat, '1')), 2)
  expect(paid(owed)).toBe('a=1 b=1')
  owed.add(show('c', '2'))
  owed.add(show('a', ''))
  expect([paid(owed), paid(owed)]).toEqual(['c=2 a=', ''])
})

test('a member that has missed the end of many seats begins anew', () => {
  const owed = new PresenceQueue(() => [show('a', '1')], 2)
  paid(owed)
  for (const seat of 'wxyz') owed.add(show(seat, ''))
  expect([paid(owed), paid(owed)]).toEqual(['reset a=1', ''])
})
