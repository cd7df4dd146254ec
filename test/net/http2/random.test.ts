/**
 * Fuzzes the HTTP/2 server with random frames and randomly split valid ones. No exception escapes, and Node's client
 * understands every response.
 */
import { connect } from 'node:http2'
import type { ClientHttp2Session } from 'node:http2'
import { Duplex } from 'node:stream'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { systemClock, systemScheduler } from '../../../base/index.ts'
import { flags, frameTypes } from '../../../net/http2/frames.ts'
import { Http2Server, headerBlock } from '../../../net/http2/index.ts'
import type { Http2Limits } from '../../../net/http2/index.ts'
import type { StreamListener } from '../../../net/http2/incoming.ts'
import type { Http2Stream } from '../../../net/http2/stream.ts'
import { Peer, validHeaders, data, frame, request, u32 } from './peer.ts'

const ok = headerBlock([[':status', '200']])
const done = headerBlock([['x-done', '1']])

const id = fc.nat({ max: 9 })
const anyFrame = fc
  .tuple(fc.nat({ max: 10 }), fc.nat({ max: 255 }), id, fc.uint8Array({ maxLength: 20 }))
  .map(([type, flag, id, content]) => frame(type, flag, id, content))
const rightFrame = fc.oneof(
  id.map((id) => request(id)),
  id.map((id) => request(id, validHeaders, 0)),
  fc.tuple(id, fc.string({ maxLength: 9 }), fc.constantFrom(0, 1)).map(([id, text, flag]) => data(id, text, flag)),
  fc.tuple(id, fc.nat({ max: 99 })).map(([id, bytes]) => frame(frameTypes.windowUpdate, 0, id, u32(bytes))),
  id.map((id) => frame(frameTypes.reset, 0, id, u32(8))),
  fc.nat({ max: 9 }).map((size) => frame(frameTypes.settings, 0, 0, Buffer.from([0, 4, 0, 0, 0, size]))),
  fc.constant(frame(frameTypes.ping, 0, 0, Buffer.alloc(8))),
)
/** What the server does with a stream after each step. */
const serverAction = fc.constantFrom<((stream: Http2Stream) => void)[]>(
  (stream) => stream.respond(ok),
  (stream) => stream.send(Buffer.from('0123456789'), Buffer.from('>')),
  (stream) => stream.finish(done),
  (stream) => stream.pause(),
  (stream) => stream.resume(),
  (stream) => stream.whenRoom(),
  (stream) => stream.reset(),
)
const step = fc.tuple(
  fc.oneof({ weight: 1, arbitrary: anyFrame }, { weight: 9, arbitrary: rightFrame }),
  serverAction,
  fc.nat(),
  fc.boolean(),
)

test('whatever comes is answered with frames, and after a goodbye with nothing', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), fc.integer({ min: 1, max: 40 }), (steps, cut) => {
      const peer = new Peer({
        limits: { streams: 3, streamWindowBytes: 5, streamUnsentBytes: 8, unsentBytes: 20, outputBytes: 60 },
        pieceBytes: 9,
      })
      let isOver = false
      for (const [bytes, serverAction, which, isOpen] of steps) {
        for (let at = 0; at < bytes.length; at += cut) peer.send(bytes.subarray(at, at + cut))
        const stream = peer.streams[which % (peer.streams.length + 1)]?.stream
        if (stream !== undefined) serverAction(stream)
        if (isOpen) peer.connection.drained()
        const told = peer.take(isOpen)
        if (isOver) expect(told).toEqual([])
        isOver ||= told.at(-1)?.type === frameTypes.goaway
        expect(isOver).toBe(peer.connection.isOver)
      }
      peer.connection.end()
      for (const { all } of peer.streams)
        expect(all.filter((one) => one === 'gone' || one === 'end').length).toBeLessThan(3)
    }),
    { numRuns: 500 },
  )
})

/** One end of a duplex stream that splits writes into chunks. */
class ChunkingDuplex extends Duplex {
  other: ChunkingDuplex | undefined
  private readonly cuts: readonly number[]
  private next = 0

  constructor(cuts: readonly number[]) {
    super({ allowHalfOpen: false })
    this.cuts = cuts
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, written: () => void): void {
    for (let at = 0; at < chunk.length;) {
      const size = this.cuts[this.next++ % this.cuts.length] as number
      // Copy, because the writer may reuse its buffer.
      this.other?.push(Buffer.from(chunk.subarray(at, at + size)))
      at += size
    }
    written()
  }

  override _final(ended: () => void): void {
    this.other?.push(null)
    ended()
  }
}

/** Echoes the request body once it is complete. */
function echo(stream: Http2Stream): StreamListener {
  const parts: Buffer[] = []
  return {
    data: (bytes) => void parts.push(bytes),
    end: () => {
      stream.respond(ok)
      for (const part of parts) stream.send(part)
      stream.finish(done)
    },
    gone: () => {},
    room: () => {},
  }
}

async function ask(session: ClientHttp2Session, body: Uint8Array): Promise<unknown> {
  const stream = session.request({ ':method': 'POST', ':path': '/', 'x-size': String(body.length) })
  const parts: Buffer[] = []
  let trailers: unknown
  stream.on('data', (bytes: Buffer) => parts.push(bytes))
  stream.on('trailers', (headers) => (trailers = headers['x-done']))
  stream.end(body)
  await new Promise((resolve, reject) => {
    stream.on('close', resolve)
    stream.on('error', reject)
  })
  return [Buffer.concat(parts).equals(body), trailers]
}

test("Node's client gets back what it sends, however it is cut and whatever the windows hold", async () => {
  const limits: Partial<Http2Limits>[] = [{}, { streamWindowBytes: 100, outputBytes: 50, unsentBytes: 1000 }]
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 5000 }), { maxLength: 5 }),
      fc.array(fc.oneof(fc.nat({ max: 50 }), fc.nat({ max: 40_000 })), { minLength: 1, maxLength: 10 }),
      fc.constantFrom(...limits),
      fc.constantFrom({}, { initialWindowSize: 70, headerTableSize: 0 }, { maxFrameSize: 100_000 }),
      async (cuts, sizes, limits, settings) => {
        const [near, far] = [new ChunkingDuplex([...cuts, 3000]), new ChunkingDuplex([...cuts, 3000])]
        near.other = far
        far.other = near
        const server = new Http2Server({ clock: systemClock, scheduler: systemScheduler, limits, request: echo })
        server.connection(far)
        const session = connect('http://x', { createConnection: () => near, settings })
        const answers = await Promise.all(sizes.map((size) => ask(session, Buffer.alloc(size, size % 256))))
        expect(answers).toEqual(sizes.map(() => [true, '1']))
        session.destroy()
        server.close()
      },
    ),
    { numRuns: 25 },
  )
})

test('flags that frames do not have are no matter', () => {
  const peer = new Peer({ answer: (stream) => stream.finish(ok) })
  peer.send(frame(frameTypes.ping, 0xfe, 0, Buffer.alloc(8)), request(1, validHeaders, flags.endStream | 0x80))
  expect(peer.told()).toEqual(['ping ack', '1 :status=200 end'])
})
