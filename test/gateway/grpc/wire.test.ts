/** gRPC calls over HTTP/2 streams, tested frame by frame. */
import { expect, test } from 'vitest'
import { frameTypes } from '../../../net/http2/frames.ts'
import { frameOf } from '../../../net/grpc/framing.ts'
import { GrpcWire } from '../../../net/grpc/grpc-wire.ts'
import { RpcError } from '../../../net/grpc/index.ts'
import { Peer, validHeaders, data, frame, request, u32 } from '../../net/http2/peer.ts'
import type { PeerOptions } from '../../net/http2/peer.ts'

/** Starts a call from the test peer, and records the server's events. */
function called(options: PeerOptions = {}) {
  const peer = new Peer(options)
  peer.send(request(1, validHeaders, 0))
  const stream = peer.streams[0]?.stream
  if (stream === undefined) throw new Error('there is no stream')
  const wire = new GrpcWire(stream, 100)
  stream.request.begin(wire)
  const heard: string[] = []
  const listen = (): void =>
    wire.receive({
      message: (bytes) => void heard.push(bytes.toString()),
      end: () => void heard.push('end'),
      broken: (error) => void heard.push(String(error)),
    })
  return { peer, stream, wire, heard, listen }
}

test('messages are heard whole, however they come', () => {
  const { peer, heard, listen } = called()
  listen()
  const bytes = Buffer.concat(['one', '', 'two'].map((text) => frameOf(Buffer.from(text))))
  peer.send(data(1, bytes), data(1, bytes.subarray(0, 6)), data(1, bytes.subarray(6), 1))
  expect(heard).toEqual(['one', '', 'two', 'one', '', 'two', 'end'])
})

test('what comes before somebody listens waits for it', () => {
  const { peer, stream, heard, listen } = called()
  stream.pause()
  peer.send(data(1, frameOf(Buffer.from('early')), 1))
  expect(heard).toEqual([])
  listen()
  expect(heard).toEqual(['early', 'end'])
})

test('who does not read answers is not heard, until it reads', () => {
  const { peer, wire, heard, listen } = called({ limits: { streamUnsentBytes: 10 } })
  listen()
  peer.send(frame(frameTypes.settings, 0, 0, Buffer.from([0, 4, 0, 0, 0, 0])))
  wire.send(Buffer.from('0123456789'))
  let drained = 0
  wire.drained(() => drained++)
  peer.send(data(1, frameOf(Buffer.from('x'))))
  expect([wire.isFull, heard, drained]).toEqual([true, [], 0])
  peer.send(frame(frameTypes.windowUpdate, 0, 1, u32(1000)))
  expect([wire.isFull, heard, drained]).toEqual([false, ['x'], 1])
})

test('an error without a message is trailers alone; behind a message it is the trailers', () => {
  const error = new RpcError('notFound', 'no\nkey')
  const status = 'grpc-status=5 grpc-message=no%0Akey end'
  const alone = called()
  alone.peer.take()
  alone.wire.finish(error)
  expect(alone.peer.told()).toEqual([`1 :status=200 content-type=application/grpc ${status}`, '1 reset 0'])
  const late = called()
  late.wire.send(Buffer.from('x'))
  late.peer.take()
  late.wire.finish(error)
  expect(late.peer.told()).toEqual([`1 ${status}`, '1 reset 0'])
})

test('a caller that leaves is missed by who waits for it, once', () => {
  const { peer, wire } = called()
  let gone = 0
  wire.closed(() => gone++)
  wire.closed(() => gone++)
  peer.send(frame(frameTypes.reset, 0, 1, u32(8)))
  expect([gone, wire.isGone]).toEqual([2, true])
  wire.closed(() => gone++)
  wire.send(Buffer.from('x'))
  wire.finish(undefined)
  expect([gone, peer.told()]).toEqual([3, []])
})
