/** The HTTP/2 server's limits on abusive clients: they trigger early, with the right error code and bounded memory. */
import { describe, expect, test } from 'vitest'
import { flags, frameTypes } from '../../../net/http2/frames.ts'
import { headerBlock } from '../../../net/http2/header-block.ts'
import type { Http2Limits } from '../../../net/http2/limits.ts'
import { Peer, validHeaders, data, frame, request, u32 } from './peer.ts'

const ok = headerBlock([[':status', '200']])
const calm = /^goaway 11 /
const cancel = (id: number): Buffer => frame(frameTypes.reset, 0, id, u32(8))
const few = { burst: 3, perSecond: 1 }

describe.each<[string, Partial<Http2Limits>, (id: number) => Buffer[]]>([
  ['pings', { pings: few }, () => [frame(frameTypes.ping, 0, 0, Buffer.alloc(8))]],
  ['settings', { settings: { burst: 4, perSecond: 1 } }, () => [frame(frameTypes.settings, 0, 0)]],
  ['empty data', { idleFrames: few }, () => [data(1, '')]],
  ['priorities', { idleFrames: few }, () => [frame(frameTypes.priority, 0, 1, Buffer.alloc(5))]],
  ['unknown frames', { idleFrames: few }, () => [frame(77, 0, 1)]],
  ['tiny windows', { smallUpdates: few }, () => [frame(frameTypes.windowUpdate, 0, 1, u32(1))]],
  [
    'updates of streams that are over',
    { smallUpdates: few },
    () => [frame(frameTypes.windowUpdate, 0, 3, u32(99_999))],
  ],
  ['streams that break a rule', { faults: few }, (id) => [request(id, [])]],
  ['windows of nothing', { faults: few }, (id) => [request(id), frame(frameTypes.windowUpdate, 0, id, u32(0))]],
  [
    'streams that are opened and given up',
    { cancels: { burst: 30, perSecond: 10 } },
    (id) => [request(id), cancel(id)],
  ],
])('%s', (_what, limits, send) => {
  const begun = (): Peer => {
    const peer = new Peer({ limits })
    peer.send(request(1, validHeaders, 0), request(3), cancel(3))
    peer.take()
    return peer
  }

  test('are too many when there is one more than the limit', () => {
    const peer = begun()
    const isCancel = limits.cancels !== undefined
    for (let i = 0; i < (isCancel ? 2 : 3); i++) peer.send(...send(5 + 2 * i))
    expect(peer.told().some((line) => calm.test(line))).toBe(false)
    peer.send(...send(99))
    expect(peer.told().at(-1)).toMatch(calm)
    expect(peer.streams[0]?.all).toEqual(['gone'])
  })

  test('may go on at their rate', async () => {
    const peer = begun()
    for (let i = 0; i < 20; i++) {
      peer.send(...send(5 + 2 * i))
      await peer.time.pass(1000)
    }
    expect(peer.told().some((line) => calm.test(line))).toBe(false)
  })
})

test('streams may be given up without end when they had a part of an answer, and often when they waited', () => {
  const limits = { cancels: { burst: 10, perSecond: 0 } }
  const peer = new Peer({ limits, answer: (stream) => stream.respond(ok) })
  for (let id = 1; id < 2000; id += 2) peer.send(request(id), cancel(id))
  expect(peer.connection.isOver).toBe(false)
  const waiting = new Peer({ limits })
  for (let id = 1; id < 21; id += 2) {
    waiting.send(request(id))
    waiting.send(cancel(id))
  }
  expect(waiting.connection.isOver).toBe(false)
  waiting.send(request(21))
  waiting.send(cancel(21))
  expect(waiting.told().at(-1)).toMatch(calm)
})

test('nobody works for a request that comes together with its end', () => {
  const peer = new Peer()
  peer.send(request(1, validHeaders, 0), data(1, 'x', flags.endStream), cancel(1), request(3), request(5), cancel(5))
  expect(peer.streams.map(({ all }) => all)).toEqual([['x', 'gone'], ['end'], ['gone']])
})

test('windows may grow by little when what was sent was little', () => {
  const peer = new Peer({
    limits: { smallUpdates: { burst: 0, perSecond: 0 } },
    answer: (stream) => {
      stream.respond(ok)
      stream.send(Buffer.from('x'))
      stream.finish(ok)
    },
  })
  for (let id = 1; id < 2000; id += 2) peer.send(request(id), frame(frameTypes.windowUpdate, 0, 0, u32(1)))
  expect(peer.connection.isOver).toBe(false)
})

test('a stream beyond the limit is refused, and the next one taken when there is room', () => {
  const peer = new Peer({ limits: { streams: 2 } })
  peer.send(request(1), request(3), request(5))
  expect(peer.told()).toEqual(['5 reset 7'])
  peer.streams[0]?.stream.finish(ok)
  peer.send(request(7))
  expect(peer.streams.map(({ stream }) => stream.id)).toEqual([1, 3, 7])
})

describe('headers', () => {
  const long = [...validHeaders, ['x', 'y'.repeat(100)]] as const

  test('that are too long are answered so, and the connection goes on', () => {
    const peer = new Peer({ limits: { headerListBytes: 200 } })
    peer.send(request(1, long), request(3))
    expect(peer.told()).toEqual(['1 :status=431 end'])
    expect(peer.streams).toHaveLength(1)
  })

  test('without end end the connection, whether they come in long or in empty frames', () => {
    const begin = frame(frameTypes.headers, flags.endStream, 1, headerBlock(validHeaders))
    const empty = frame(frameTypes.continuation, 0, 1)
    const flooded = new Peer({ limits: { continuations: 3 } })
    flooded.send(begin, empty, empty, empty)
    expect(flooded.connection.isOver).toBe(false)
    flooded.send(empty)
    expect(flooded.told()).toEqual([expect.stringMatching(calm)])
    const filled = new Peer({ limits: { headerListBytes: 200 } })
    filled.send(begin, frame(frameTypes.continuation, 0, 1, Buffer.alloc(200)))
    expect(filled.told()).toEqual([expect.stringMatching(calm)])
  })
})

test('who does not read answers to frames is ended, and holds little memory until then', () => {
  const peer = new Peer({ limits: { outputBytes: 1000, pings: { burst: 1e9, perSecond: 0 } } })
  peer.send(frame(frameTypes.ping, 0, 0, Buffer.alloc(8)))
  peer.take(false)
  const pings = Buffer.concat(Array.from({ length: 50 }, () => frame(frameTypes.ping, 0, 0, Buffer.alloc(8))))
  peer.send(pings)
  expect(peer.connection.isOver).toBe(false)
  peer.send(pings)
  expect(peer.told().at(-1)).toMatch(calm)
})

test('who takes no answers keeps those streams full, no others, and gets no new ones for as long as they are many', () => {
  const peer = new Peer({ limits: { streamUnsentBytes: 10, unsentBytes: 20 } })
  const isFull = (): boolean[] => peer.streams.map(({ stream }) => stream.isFull)
  peer.send(frame(frameTypes.settings, 0, 0, Buffer.from('000400000000', 'hex')), request(1), request(3), request(5))
  const [one, two, three] = peer.streams
  for (const { stream } of peer.streams) stream.respond(ok)
  one?.stream.send(Buffer.alloc(10))
  expect(isFull()).toEqual([true, false, false])
  // However long it is, it counts as a full stream.
  two?.stream.send(Buffer.alloc(500))
  expect(isFull()).toEqual([true, true, false])
  three?.stream.send(Buffer.alloc(1))
  expect(isFull()).toEqual([true, true, true])
  for (const { stream } of peer.streams) stream.whenRoom()
  peer.send(request(7), request(9))
  expect(peer.streams).toHaveLength(3)
  // A reset stream no longer blocks the others.
  peer.send(frame(frameTypes.reset, 0, 3, u32(8)))
  expect(peer.streams).toHaveLength(5)
  peer.send(frame(frameTypes.windowUpdate, 0, 5, u32(1000)))
  expect([one, two, three].map((heard) => heard?.all.at(-1))).toEqual(['end', 'gone', 'room'])
  peer.send(frame(frameTypes.windowUpdate, 0, 1, u32(1000)))
  expect(one?.all.at(-1)).toBe('room')
})

test('any sign of life counts, for who reads slowly comes to a ping late', () => {
  const peer = new Peer()
  const { connection } = peer
  for (const sign of [() => peer.send(request(1)), () => connection.drained()]) {
    connection.ping()
    expect(connection.hasAnswered).toBe(false)
    sign()
    expect(connection.hasAnswered).toBe(true)
  }
})
