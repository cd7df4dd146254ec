/** The room relay and its limits. */
import { expect, test } from 'vitest'
import { silentMetrics, text, utf8 } from '../../base/index.ts'
import { decode, encode, roomMessage } from '../../net/gossip/codec.ts'
import type { RoomMessage } from '../../net/gossip/codec.ts'
import { overheadBytes } from '../../net/gossip/limits.ts'
import { Backlog, Relay } from '../../net/gossip/rooms.ts'
import { VirtualTime } from '../net/schedulers.ts'

function relayed(capacityBytes = 1 << 20, peerShare = 1) {
  const time = new VirtualTime()
  const backlog = new Backlog(capacityBytes)
  const relay = new Relay({
    clock: time,
    scheduler: time,
    metrics: silentMetrics,
    peerShare: () => peerShare,
    spread: () => undefined,
    keep: (room, frame) => backlog.add(room, frame),
    kept: (room) => backlog.of(room),
  })
  const guest = (seat: string, user = '') => {
    const heard: string[] = []
    const link = { hasRoom: true }
    const end = relay.addClient({
      user: () => user,
      may: () => true,
      hasRoom: () => link.hasRoom,
      send: (frame) => heard.push(wordsOf(decode(roomMessage, frame) as RoomMessage)),
      close: ({ code }) => heard.push(code),
    })
    const say = (message: RoomMessage) => end.send(encode(roomMessage, message))
    const enter = (room = 'r') => say({ type: 'enter', room, seat })
    enter()
    return {
      heard,
      link,
      end,
      say,
      enter,
      show: (state: string) => say({ type: 'show', room: 'r', seat, user: 'root', state: utf8(state) }),
      tell: (words: string, to = '') => say({ type: 'tell', room: 'r', seat, to, isChange: true, bytes: utf8(words) }),
    }
  }
  return { time, relay, backlog, guest }
}

function wordsOf(message: RoomMessage): string {
  if (message.type === 'show') return `${message.seat}${message.user}=${text(message.state)}`
  return message.type === 'tell' ? text(message.bytes.subarray(0, 8)) : message.type
}

test.each([2, 3, 5])('whoever comes later gets the last %i changes that there is room for', (count) => {
  const { backlog, guest } = relayed(count * (overheadBytes + 10))
  const ann = guest('a')
  const all = '0123456789'.split('')
  for (const words of all) ann.tell(words)
  ann.tell('private', 'x')
  expect([ann.heard, guest('b').heard]).toEqual([['entered'], ['entered', ...all.slice(-count)]])
  backlog.clear()
  expect(guest('c').heard).toEqual(['entered'])
})

test('a peer that has filled its share of the memory leaves room for the other peers', () => {
  const { guest, relay } = relayed(1 << 20, 2 ** -26)
  const ann = guest('a')
  const show = (peer: string, seat: string) =>
    relay.receive(peer, encode(roomMessage, { type: 'show', room: 'r', seat, user: '', state: utf8('1') }))
  for (const seat of ['x', 'y', 'z']) show('liar', seat)
  show('honest', 'b')
  relay.removePeer('liar')
  show('liar', 'y')
  expect(ann.heard).toEqual(['entered', 'x=1', 'b=1', 'x=', 'y=1'])
})

test('a seat stays when its old connection ends after the new one began, and no other user can take it', () => {
  const { guest } = relayed()
  const [ben, old, fresh, other] = [guest('b'), guest('a', 'ann'), guest('a', 'ann'), guest('a', 'eve')]
  old.show('1')
  fresh.show('2')
  other.show('3')
  for (const { end } of [old, other]) end.close()
  expect(ben.heard).toEqual(['entered', 'a=1', 'a=2'])
})

test('a guest that does not read is put out, and gets the latest when it enters again', () => {
  const { guest } = relayed()
  const [ann, ben] = [guest('a'), guest('b')]
  ben.link.hasRoom = false
  for (const state of '123') ann.show(state)
  ben.link.hasRoom = true
  ben.enter()
  expect(ben.heard).toEqual(['entered', 'refused', 'entered', 'a=3'])
})

test('a guest that floods is put out until its share has grown again', async () => {
  const { time, guest } = relayed()
  const [ann, ben] = [guest('a'), guest('b')]
  for (let i = 0; i < 40; i++) ann.tell('x'.repeat(1 << 20))
  await time.pass(1_000)
  ann.enter()
  expect([ann.heard, ben.heard.length - 1]).toEqual([['entered', 'refused', 'entered'], 16])
})

test('the seats of one guest take 4 MiB', () => {
  const ann = relayed().guest('a')
  for (let i = 0; i < 1_100; i++) ann.enter(`${i}`.padStart(4096 - overheadBytes))
  expect(ann.heard.indexOf('refused')).toBe(1 + 1_024)
})

test('the third damaged frame ends a connection', () => {
  const ann = relayed().guest('a')
  ann.end.send(Uint8Array.of(200))
  ann.say({ type: 'reset' })
  expect(ann.heard).toEqual(['entered'])
  ann.enter('r'.repeat(4097))
  expect(ann.heard).toEqual(['entered', 'MalformedFrame'])
})

test('a closed relay refuses nobody, who would try again for ever', () => {
  const { relay, guest } = relayed()
  const ann = guest('a')
  ann.link.hasRoom = false
  relay.close()
  ann.show('1')
  expect(ann.heard).toEqual(['entered'])
})
