/** Requests and responses on one HTTP/2 connection, and the handling of protocol violations (RFC 9113). */
import { describe, expect, test } from 'vitest'
import { errorCodes, flags, frameTypes, preface, settings } from '../../../net/http2/frames.ts'
import { headerBlock } from '../../../net/http2/header-block.ts'
import type { Http2Stream } from '../../../net/http2/stream.ts'
import { Peer, validHeaders, data, frame, request, u32 } from './peer.ts'
import type { StreamRecorder } from './peer.ts'

const ok = headerBlock([[':status', '200']])
const done = headerBlock([['x-done', '1']])
const echo = (stream: Http2Stream): void => {
  stream.respond(ok)
  stream.send(Buffer.from('hello'), Buffer.from('>'))
  stream.finish(done)
}
const setting = (number: number, value: number): Buffer => {
  const content = Buffer.alloc(6)
  content.writeUInt16BE(number)
  content.writeUInt32BE(value, 2)
  return frame(frameTypes.settings, 0, 0, content)
}

describe('an answer', () => {
  test('has headers, a body and trailers, and all answers of a turn leave together', () => {
    const peer = new Peer({ answer: echo })
    const before = peer.wakes
    peer.send(request(1), request(3))
    expect(peer.wakes - before).toBe(1)
    const one = (id: number): string[] => [`${id} :status=200`, `${id} data >hello`, `${id} x-done=1 end`]
    expect(peer.told()).toEqual([...one(1), ...one(3)])
  })

  test('may be its trailers alone, or have no trailers', () => {
    const peer = new Peer()
    peer.send(request(1), request(3))
    peer.streams[0]?.stream.finish(ok)
    peer.streams[1]?.stream.respond(ok)
    peer.streams[1]?.stream.finish()
    expect(peer.told()).toEqual(['1 :status=200 end', '3 :status=200', '3 data  end'])
  })

  test('that comes before the request has ended tells that the rest is not wanted, and the rest is no mistake', () => {
    const peer = new Peer({ answer: echo })
    peer.send(request(1, validHeaders, 0))
    expect(peer.told().slice(-2)).toEqual(['1 x-done=1 end', '1 reset 0'])
    peer.send(data(1, 'late'), data(1, 'end', flags.endStream), frame(frameTypes.reset, 0, 1, u32(8)))
    expect(peer.told()).toEqual([])
    expect(peer.connection.isOver).toBe(false)
  })

  test('is not sent faster than the client takes it, and the streams take turns', () => {
    const peer = new Peer()
    peer.send(setting(settings.initialWindowSize, 4), request(1), request(3))
    peer.take()
    for (const { stream } of peer.streams) {
      stream.respond(ok)
      stream.send(Buffer.from('abcdef'))
      stream.finish(done)
    }
    expect(peer.told()).toEqual(['1 :status=200', '1 data abcd', '3 :status=200', '3 data abcd'])
    peer.send(frame(frameTypes.windowUpdate, 0, 3, u32(1)))
    expect(peer.told()).toEqual(['3 data e'])
    peer.send(setting(settings.initialWindowSize, 9))
    expect(peer.told().filter((line) => line !== 'settings ack')).toEqual([
      ...['1 data ef', '1 x-done=1 end', '3 data f', '3 x-done=1 end'],
    ])
  })

  test('that waits is whole though its memory was lent', () => {
    const peer = new Peer()
    peer.send(setting(settings.initialWindowSize, 4), request(1))
    peer.take()
    const [{ stream }] = peer.streams as [StreamRecorder]
    const memory = Buffer.from('abcdef')
    stream.respond(ok)
    stream.send(memory, Buffer.from('-'))
    stream.keep(memory)
    memory.fill('?')
    stream.finish()
    peer.send(frame(frameTypes.windowUpdate, 0, 1, u32(99)))
    expect(peer.told().filter((line) => line.includes('data'))).toEqual(['1 data -abc', '1 data def', '1 data  end'])
  })

  test('waits while the transport takes no more, and so do new requests; pings are answered', () => {
    const peer = new Peer({ answer: echo })
    peer.send(request(1))
    peer.take(false)
    peer.send(request(3), frame(frameTypes.ping, 0, 0, Buffer.alloc(8)))
    expect(peer.streams).toHaveLength(1)
    expect(peer.told(false)).toEqual(['ping ack'])
    peer.connection.drained()
    expect(peer.told()).toEqual(['3 :status=200', '3 data >hello', '3 x-done=1 end'])
  })

  test('that is long leaves in pieces, without loss, whatever memory there is', () => {
    for (const pieceBytes of [9, 10, 17, 100_000]) {
      const body = Buffer.from(Array.from({ length: 40_000 }, (_none, at) => at % 251))
      const peer = new Peer({ pieceBytes })
      peer.send(request(1))
      peer.streams[0]?.stream.respond(ok)
      for (let at = 0; at < body.length; at += 8_000) peer.streams[0]?.stream.send(body.subarray(at, at + 8_000))
      peer.streams[0]?.stream.finish()
      const frames = peer.take().filter(({ type }) => type === frameTypes.data)
      expect(Buffer.concat(frames.map(({ content }) => content)).equals(body)).toBe(true)
    }
  })

  test('has headers of any length', () => {
    const peer = new Peer()
    peer.send(request(1))
    peer.streams[0]?.stream.finish(
      headerBlock([
        [':status', '200'],
        ['x', 'y'.repeat(40_000)],
      ]),
    )
    const frames = peer.take()
    expect(frames.map(({ type }) => type)).toEqual([
      frameTypes.headers,
      frameTypes.continuation,
      frameTypes.continuation,
    ])
    expect(frames.map(({ flag }) => flag)).toEqual([flags.endStream, 0, flags.endHeaders])
  })

  test('begins with an empty table for who has asked for a smaller one, once', () => {
    const peer = new Peer({ answer: (stream) => stream.finish(ok) })
    peer.send(setting(settings.headerTableSize, 0), request(1), request(3))
    const blocks = peer.take().filter(({ type }) => type === frameTypes.headers)
    expect(blocks.map(({ content }) => content.toString('hex'))).toEqual(['2088', '88'])
  })
})

describe('a request', () => {
  test('is heard in its parts, with padding and priorities left out', () => {
    const peer = new Peer()
    const padded = Buffer.concat([
      Buffer.from([2]),
      u32(0),
      Buffer.from([7]),
      headerBlock(validHeaders),
      Buffer.alloc(2),
    ])
    peer.send(
      frame(frameTypes.headers, flags.endHeaders | flags.padded | flags.priority, 1, padded),
      data(1, 'one'),
      frame(frameTypes.data, flags.padded, 1, Buffer.from('\x03two   ')),
      frame(frameTypes.headers, flags.endHeaders | flags.endStream, 1, done),
    )
    expect(peer.streams[0]?.all).toEqual(['one', 'two', 'end with trailers'])
    expect(peer.streams[0]?.stream.headers.get(':path')).toBe('/x')
  })

  test('is not heard while nobody wants to, and its window is kept', () => {
    const peer = new Peer({ limits: { streamWindowBytes: 10 } })
    peer.send(request(1, validHeaders, 0))
    const [heard] = peer.streams
    heard?.stream.pause()
    peer.send(data(1, 'abcde'), data(1, 'fghij'))
    expect([heard?.all, peer.told()]).toEqual([[], []])
    heard?.stream.resume()
    expect(heard?.all).toEqual(['abcdefghij'])
    expect(peer.told()).toEqual(['1 window 10'])
    peer.send(data(1, 'k', flags.endStream))
    expect(heard?.all).toEqual(['abcdefghij', 'k', 'end'])
  })

  test('may say how long it is, and has to be so', () => {
    const peer = new Peer()
    const sized = [...validHeaders, ['content-length', '3']] as const
    peer.send(request(1, sized, 0), data(1, 'abc', flags.endStream))
    peer.send(request(3, sized, 0), data(3, 'ab', flags.endStream))
    peer.send(request(5, sized, 0), data(5, 'abcd'))
    peer.send(request(7, sized))
    expect(peer.streams.map(({ all }) => all)).toEqual([['abc', 'end'], ['gone'], ['gone']])
    expect(peer.told()).toEqual(['3 reset 1', '5 reset 1', '7 reset 1'])
  })

  test('whose client gives it up is over, and so are all when the connection is', () => {
    const peer = new Peer()
    peer.send(request(1, validHeaders, 0), request(3), frame(frameTypes.reset, 0, 1, u32(8)))
    peer.connection.end()
    expect(peer.streams.map(({ all }) => all)).toEqual([['gone'], ['end', 'gone']])
    peer.streams[1]?.stream.respond(ok)
    expect(peer.told()).toEqual([])
  })

  test.each([
    ['without a path', [validHeaders[0], validHeaders[1]]],
    ['with an empty path', [validHeaders[0], validHeaders[1], [':path', '']]],
    ['with a header in capitals', [...validHeaders, ['X', '1']]],
    ['with what is about a connection', [...validHeaders, ['connection', 'close']]],
    ['with a te that HTTP/2 does not have', [...validHeaders, ['te', 'gzip']]],
    ['with an unknown pseudo header', [...validHeaders, [':protocol', 'websocket']]],
    ['with a pseudo header twice', [...validHeaders, [':path', '/y']]],
    ['with a pseudo header behind others', [validHeaders[0], ['a', 'b'], validHeaders[1], validHeaders[2]]],
    ['with a line in a value', [...validHeaders, ['a', 'b\nc']]],
    ['with two lengths', [...validHeaders, ['content-length', '0'], ['content-length', '1']]],
  ])('%s is none', (_what, headers) => {
    const peer = new Peer()
    peer.send(request(1, headers as never), request(3))
    expect(peer.told()).toEqual(['1 reset 1'])
    expect(peer.streams.map(({ stream }) => stream.id)).toEqual([3])
  })
})

test('a client that begins with something else than settings is told so', () => {
  const peer = new Peer({ isSilent: true })
  peer.send(preface, frame(frameTypes.ping, 0, 0, Buffer.alloc(8)))
  expect(peer.told().at(-1)).toMatch(/^goaway 1 /)
})

test.each<[string, number, () => Buffer[]]>([
  ['sends data on stream 0', errorCodes.protocolError, () => [data(0, 'x')]],
  ['sends data on a stream that never was', errorCodes.protocolError, () => [data(1, 'x')]],
  ['opens a stream of the server', errorCodes.protocolError, () => [request(2)]],
  [
    'opens a stream again',
    errorCodes.streamClosed,
    () => [request(5), frame(frameTypes.reset, 0, 5, u32(8)), request(5)],
  ],
  ['opens an earlier stream', errorCodes.streamClosed, () => [request(5), request(3)]],
  ['interrupts its headers', errorCodes.protocolError, () => [frame(frameTypes.headers, 0, 1), data(1, 'x')]],
  ['continues nothing', errorCodes.protocolError, () => [frame(frameTypes.continuation, 4, 1)]],
  ['promises something', errorCodes.protocolError, () => [frame(frameTypes.pushPromise, 4, 1, u32(2))]],
  ['sends a frame that is too long', errorCodes.frameSizeError, () => [data(1, Buffer.alloc(16_385))]],
  ['sends half a ping', errorCodes.frameSizeError, () => [frame(frameTypes.ping, 0, 0, u32(1))]],
  [
    'fills up more than there is',
    errorCodes.protocolError,
    () => [request(1, validHeaders, 0), frame(0, 8, 1, Buffer.from('\x05abc'))],
  ],
  [
    'sends headers that are none',
    errorCodes.compressionError,
    () => [frame(frameTypes.headers, 4, 1, Buffer.from([0xff, 0]))],
  ],
  [
    'opens a window too far',
    errorCodes.flowControlError,
    () => [frame(frameTypes.windowUpdate, 0, 0, u32(0x7fff_ffff))],
  ],
  ['opens a window by nothing', errorCodes.protocolError, () => [frame(frameTypes.windowUpdate, 0, 0, u32(0))]],
  ['wants an impossible window', errorCodes.flowControlError, () => [setting(settings.initialWindowSize, 0x8000_0000)]],
  ['wants impossible frames', errorCodes.protocolError, () => [setting(settings.maxFrameSize, 1)]],
])('a client that %s is told so, and all its streams are over', (_what, code, send) => {
  const peer = new Peer()
  peer.send(...send())
  expect(peer.told().at(-1)).toMatch(new RegExp(`^goaway ${code} `))
  expect(peer.connection.isOver).toBe(true)
})

test('a client that sends more than a window allows is told so', () => {
  const peer = new Peer({ limits: { streamWindowBytes: 4, connectionWindowBytes: 65_535 } })
  peer.send(request(1, validHeaders, 0), data(1, 'abcde'))
  expect([peer.streams[0]?.all, peer.told()]).toEqual([['gone'], ['1 reset 3']])
  const other = new Peer({ limits: { connectionWindowBytes: 65_535 } })
  for (let id = 1; id < 12; id += 2) {
    other.send(request(id, validHeaders, 0))
    other.streams.at(-1)?.stream.pause()
    other.send(data(id, Buffer.alloc(16_000)))
  }
  expect(other.told().at(-1)).toMatch(/^goaway 3 /)
})

test('a client that says goodbye gets its answers first', () => {
  const peer = new Peer()
  peer.send(request(1), frame(frameTypes.goaway, 0, 0, u32(0, 0)))
  expect([peer.told(), peer.connection.isOver]).toEqual([[], false])
  peer.streams[0]?.stream.finish(ok)
  expect([peer.told(), peer.connection.isOver]).toEqual([['1 :status=200 end', 'goaway 0'], true])
})

test('frames of kinds that are not known are left out, and a change of priorities, too', () => {
  const peer = new Peer()
  peer.send(frame(99, 0xff, 7, Buffer.from('x')), frame(frameTypes.priority, 0, 9, Buffer.alloc(5)), request(1))
  expect([peer.streams.length, peer.told()]).toEqual([1, []])
})
