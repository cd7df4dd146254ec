import { describe, expect, test } from 'vitest'
import { ByteWriter, NitroError, utf8 } from '../../base/index.ts'
import { writeEvent } from '../../execution/index.ts'
import type { WatchListener } from '../../src/api/index.ts'
import { WatchChunk, WatchSession } from '../../src/wire/index.ts'
import type { WatchPort, WatchSink, WireWatchRequest } from '../../src/wire/index.ts'
import { seededRandom, VirtualTime } from '../net/schedulers.ts'

/** One attempt as the node's end sees it. */
class Attempt implements WatchPort {
  credits: number[] = []
  asked = 0
  closed = false
  readonly request: WireWatchRequest
  readonly sink: WatchSink

  constructor(request: WireWatchRequest, sink: WatchSink) {
    this.request = request
    this.sink = sink
  }

  credit(bytes: number): void {
    this.credits.push(bytes)
  }

  progress(): void {
    this.asked++
  }

  close(): void {
    this.closed = true
  }
}

const chunkOf = (revision: number, keys: readonly string[], more: boolean, through = revision): WatchChunk => {
  const writer = new ByteWriter()
  keys.forEach((key, i) =>
    writeEvent(
      writer,
      {
        revision,
        position: i,
        lastOfRevision: true,
        kind: 'put',
        key,
        createRevision: 1,
        version: 1,
        lease: 0,
        value: () => utf8('value'),
        previous: () => undefined,
      },
      i === 0,
      false,
    ),
  )
  return new WatchChunk(writer.take(), more, through)
}
const lost = new NitroError('ConnectionClosed', 'cut')
const everything = { start: Uint8Array.of(0), fromKey: true }

class Fixture {
  readonly time = new VirtualTime()
  readonly attempts: Attempt[] = []
  readonly heard: unknown[] = []
  unreachable = false
  readonly session = new WatchSession({
    scheduler: this.time,
    random: seededRandom(1),
    channel: {
      watch: (request, sink) => {
        if (this.unreachable) return new NitroError('Unavailable', 'nobody there')
        this.attempts.push(new Attempt(request, sink))
        return this.last
      },
    },
  })

  get last(): Attempt {
    return this.attempts.at(-1) as Attempt
  }

  open(fromRevision: number, more: { creditBytes?: number; progressMs?: number } = {}) {
    const listener: WatchListener = {
      opened: (revision) => this.heard.push(['opened', revision]),
      delivered: (delivery) => {
        for (const { revision, events } of delivery.revisions()) {
          this.heard.push([revision, ...events.map(({ key }) => String.fromCharCode(...key))])
        }
      },
      progress: (revision) => this.heard.push(['progress', revision]),
      ended: (error) => this.heard.push(error),
    }
    const kinds = { puts: true, deletes: true, emits: true, previous: false }
    return this.session.watch(
      { range: everything, fromRevision, ...kinds, creditBytes: 1000, progressMs: 0, ...more },
      listener,
    )
  }
}

describe('a watch over attempts', () => {
  test('is opened at the end of the turn, not within the call', async () => {
    const fixture = new Fixture()
    fixture.open(0)
    expect(fixture.attempts).toEqual([])
    await fixture.time.pass(0)
    expect(fixture.last.request).toMatchObject({ fromRevision: 0, creditBytes: 1000 })
  })

  test('goes on behind what it delivered, and says opened once', async () => {
    const fixture = new Fixture()
    fixture.open(0)
    await fixture.time.pass(0)
    fixture.last.sink.opened(4)
    fixture.last.sink.chunk(chunkOf(6, ['a'], false, 9))
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.request.fromRevision).toBe(10)
    fixture.last.sink.opened(9)
    expect(fixture.heard).toEqual([
      ['opened', 4],
      [6, 'a'],
    ])
  })

  test('that was never opened begins at the present of the next attempt', async () => {
    const fixture = new Fixture()
    fixture.open(0)
    await fixture.time.pass(0)
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.request.fromRevision).toBe(0)
  })

  test('drops pieces of a revision that was not whole, and gets it again', async () => {
    const fixture = new Fixture()
    fixture.open(5)
    await fixture.time.pass(0)
    fixture.last.sink.opened(4)
    fixture.last.sink.chunk(chunkOf(5, ['a', 'b'], true))
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.request.fromRevision).toBe(5)
    fixture.last.sink.opened(4)
    fixture.last.sink.chunk(chunkOf(5, ['a'], true))
    fixture.last.sink.chunk(chunkOf(5, ['b', 'c'], true))
    fixture.last.sink.chunk(new WatchChunk(new Uint8Array(), false, 5))
    expect(fixture.heard).toEqual([
      ['opened', 4],
      [5, 'a', 'b', 'c'],
    ])
  })

  test('asks for the rest of a revision whatever its owner consumed', async () => {
    const fixture = new Fixture()
    fixture.open(5, { creditBytes: 10 })
    await fixture.time.pass(0)
    const piece = chunkOf(5, ['a'], true)
    fixture.last.sink.chunk(piece)
    expect(fixture.last.credits).toEqual([piece.sizeBytes])
  })

  test('ends with RequestTooLarge at a revision beyond all bounds', async () => {
    const fixture = new Fixture()
    fixture.open(5)
    await fixture.time.pass(0)
    for (let i = 0; i < 66; i++) fixture.last.sink.chunk(new WatchChunk(new Uint8Array(1 << 20), true, 0))
    expect(fixture.heard).toEqual([expect.objectContaining({ code: 'RequestTooLarge' })])
    expect(fixture.last.closed).toBe(true)
  })

  test('is not set back by a node that is behind, and moves on by progress', async () => {
    const fixture = new Fixture()
    fixture.open(100)
    await fixture.time.pass(0)
    fixture.last.sink.opened(99)
    fixture.last.sink.progress(40, false)
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.request.fromRevision).toBe(100)
    fixture.last.sink.progress(150, false)
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.request.fromRevision).toBe(151)
    expect(fixture.heard).toEqual([['opened', 99]])
  })

  test('counts what its owner holds against the next credit, and gives back what was consumed', async () => {
    const fixture = new Fixture()
    const handle = fixture.open(1, { creditBytes: 100 })
    await fixture.time.pass(0)
    const chunk = chunkOf(1, ['abcdefghij'], false)
    fixture.last.sink.chunk(chunk)
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.request.creditBytes).toBe(100 - chunk.sizeBytes)
    handle.consumed(chunk.sizeBytes)
    fixture.last.sink.chunk(chunkOf(2, ['abcdefghij'], false))
    handle.consumed(chunk.sizeBytes)
    const told = fixture.last.credits.reduce((sum, bytes) => sum + bytes, 0)
    expect(told).toBeGreaterThan(2 * chunk.sizeBytes - 25)
    expect(told).toBeLessThanOrEqual(2 * chunk.sizeBytes)
  })

  test('ends for what will not pass, and only then', async () => {
    const fixture = new Fixture()
    fixture.open(1)
    await fixture.time.pass(0)
    const compacted = new NitroError('Compacted', 'gone', { details: { compactRevision: 7 } })
    fixture.last.sink.ended(new NitroError('NotBootstrapped', 'not yet'))
    await fixture.time.pass(1_000)
    fixture.last.sink.ended(compacted)
    await fixture.time.pass(10_000)
    expect(fixture.attempts.length).toBe(2)
    expect(fixture.heard).toEqual([compacted])
    expect(fixture.session.size).toBe(0)
  })

  test('waits for somebody to be there, and goes on at once when there is', async () => {
    const fixture = new Fixture()
    fixture.unreachable = true
    fixture.open(1)
    await fixture.time.pass(5_000)
    fixture.unreachable = false
    fixture.session.retryNow()
    expect(fixture.attempts.length).toBe(1)
  })

  test('asks again for a progress mark that an attempt did not give', async () => {
    const fixture = new Fixture()
    const handle = fixture.open(5)
    await fixture.time.pass(0)
    handle.requestProgress()
    handle.requestProgress()
    expect(fixture.last.asked).toBe(1)
    fixture.last.sink.ended(lost)
    await fixture.time.pass(1_000)
    expect(fixture.last.asked).toBe(1)
    fixture.last.sink.progress(8, true)
    expect(fixture.heard).toEqual([['progress', 8]])
  })

  test('asks for progress by itself after a silence, not before', async () => {
    const fixture = new Fixture()
    fixture.open(5, { progressMs: 100 })
    await fixture.time.pass(0)
    fixture.last.sink.opened(4)
    await fixture.time.pass(60)
    fixture.last.sink.chunk(chunkOf(5, ['a'], false))
    await fixture.time.pass(60)
    expect(fixture.last.asked).toBe(0)
    await fixture.time.pass(60)
    expect(fixture.last.asked).toBe(1)
    fixture.last.sink.progress(5, true)
    await fixture.time.pass(110)
    expect(fixture.last.asked).toBe(2)
  })

  test('hears nothing after it was closed, and the node is told', async () => {
    const fixture = new Fixture()
    const handle = fixture.open(5)
    await fixture.time.pass(0)
    handle.close()
    expect(fixture.last.closed).toBe(true)
    handle.close()
    fixture.session.close()
    expect(fixture.heard).toEqual([])
  })

  test('ends with Closed when the engine is closed, also one that was just made', async () => {
    const fixture = new Fixture()
    fixture.open(5)
    await fixture.time.pass(0)
    fixture.open(6)
    fixture.session.close()
    fixture.open(7)
    await fixture.time.pass(0)
    expect(fixture.heard.length).toBe(3)
    for (const error of fixture.heard) expect(error).toMatchObject({ code: 'Closed' })
    expect(fixture.attempts.length).toBe(1)
  })
})
