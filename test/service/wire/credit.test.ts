import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { equalBytes, utf8 } from '../../../base/index.ts'
import type { InboundCall } from '../../../src/platform/service/wire/inbound-call.ts'
import type { TransportFixture } from '../../compliance/transport.ts'
import { memoryFixture, wsFixture } from '../../net/fixtures.ts'
import { echo, head, limits, ResponseRecorder, world } from './world.ts'

const message = new Uint8Array(1_000)
const nothing = new Map<string, string>()

describe.each([
  ['memory', memoryFixture],
  ['WebSocket', wsFixture],
])('credit over %s', (_name, open) => {
  let fixture: TransportFixture
  beforeEach(async () => {
    fixture = await open()
  })
  afterEach(() => fixture.close())

  /** Sends until backpressure sets in, and returns the number of messages sent. */
  const fill = (
    to: { send(message: Uint8Array): Promise<void> | undefined },
    one = message,
  ): [number, Promise<void>] => {
    for (let sent = 1; ; sent++) {
      const patience = to.send(one)
      if (patience !== undefined) return [sent, patience]
    }
  }

  test('answers stop when their reader stops, other calls go on, and answers follow when it reads again', async () => {
    let arrival: InboundCall | undefined
    const { line, ask } = await world(fixture, (one) => (one.head.endpoint === 'many' ? (arrival = one) : echo(one)))
    const taken = new ResponseRecorder()
    const call = line.call(head('many'), utf8(''), taken)
    await ask('other', '1')
    const [sent, patience] = fill(arrival as InboundCall)
    expect(sent).toBeLessThanOrEqual(limits.creditBytes / message.length)
    expect(await ask('other', '2')).toBe('other 2')
    expect(taken.messages.length).toBe(sent)
    for (const { length } of taken.messages) call.consumed(length)
    await fixture.until(patience)
    arrival?.end(nothing)
    expect(await fixture.until(taken.done)).toBe('end')
  })

  test('inputs stop when the handler stops reading, and follow when it reads again', async () => {
    let arrival: InboundCall | undefined
    const { line, ask } = await world(fixture, (one) => (one.head.endpoint === 'many' ? (arrival = one) : echo(one)))
    const taken = new ResponseRecorder()
    const call = line.call(head('many'), undefined, taken)
    const [sent, patience] = fill(call)
    expect(await ask('other', '1')).toBe('other 1')
    const inputs = (arrival as InboundCall).messages()
    for (let i = 0; i < sent; i++) expect((await fixture.until(inputs.next())).value.length).toBe(message.length)
    await fixture.until(patience)
    call.end()
    expect((await fixture.until(inputs.next())).done).toBe(true)
  })

  test('a handler that leaves the loop over its inputs stops nobody from sending them', async () => {
    let arrival: InboundCall | undefined
    const { line, ask } = await world(fixture, (one) => (one.head.endpoint === 'many' ? (arrival = one) : echo(one)))
    const taken = new ResponseRecorder()
    const call = line.call(head('many'), undefined, taken)
    await ask('other', '1')
    await (arrival as InboundCall).messages().return?.()
    for (let i = 0; i < 5; i++) await fixture.until(fill(call)[1])
    arrival?.reply(utf8('enough'), nothing)
    expect(await fixture.until(taken.done)).toBe('enough')
    expect(call.send(message)).toBeUndefined()
  })

  test('one message may be larger than the whole credit', async () => {
    const large = new Uint8Array(limits.messageBytesMax).fill(7)
    const { line } = await world(fixture, (arrival) => {
      const answer = async (): Promise<void> => {
        for await (const one of arrival.messages()) await arrival.send(one)
        arrival.end(nothing)
      }
      void answer()
    })
    const taken = new ResponseRecorder()
    const call = line.call(head('large'), undefined, taken)
    taken.onMessage = () => call.consumed(large.length)
    for (let i = 0; i < 4; i++) await fixture.until(call.send(large) ?? Promise.resolve())
    call.end()
    expect(await fixture.until(taken.done)).toBe('end')
    expect(taken.messages.map((one) => equalBytes(one, large))).toEqual([true, true, true, true])
  })

  test('a larger message than the other end takes fails its own call alone', async () => {
    const tooLarge = new Uint8Array(limits.messageBytesMax + 1)
    const { line, ask } = await world(fixture, (arrival) => {
      if (arrival.head.endpoint === 'reply') arrival.reply(tooLarge, nothing)
      else if (arrival.head.endpoint === 'send') void arrival.send(tooLarge)
      else if (arrival.input !== undefined) echo(arrival)
    })
    const outcome = async (endpoint: string, input: Uint8Array | undefined, next?: Uint8Array): Promise<unknown[]> => {
      const taken = new ResponseRecorder()
      const call = line.call(head(endpoint), input, taken)
      if (next !== undefined) void call.send(next)
      return [await fixture.until(taken.done), taken.error?.executed]
    }
    expect(await outcome('echo', tooLarge)).toEqual(['RequestTooLarge', 'no'])
    expect(await outcome('echo', undefined, tooLarge)).toEqual(['RequestTooLarge', 'maybe'])
    expect(await outcome('reply', message)).toEqual(['RequestTooLarge', 'yes'])
    expect(await outcome('send', message)).toEqual(['RequestTooLarge', 'yes'])
    expect(await ask('echo', 'still')).toBe('echo still')
  })

  test('headers beyond 64 KiB fail their own call alone', async () => {
    const long = new Map([['a', 'é'.repeat(40_000)]])
    const { line, ask } = await world(fixture, (arrival) =>
      arrival.head.endpoint === 'long' ? arrival.reply(message, long) : echo(arrival),
    )
    for (const [one, executed] of [
      [head('echo', { headers: long }), 'no'],
      [head('x'.repeat(70_000)), 'no'],
      [head('long'), 'yes'],
    ] as const) {
      const taken = new ResponseRecorder()
      line.call(one, message, taken)
      expect([await fixture.until(taken.done), taken.error?.executed]).toEqual(['RequestTooLarge', executed])
    }
    const fits = new ResponseRecorder()
    line.call(head('echo', { headers: new Map([['a', 'é'.repeat(32_000)]]) }), utf8('x'), fits)
    expect(await fixture.until(fits.done)).toBe('echo x')
    expect(await ask('echo', 'still')).toBe('echo still')
  })

  test('a handler that never waits for its reader is stopped before it fills the memory', async () => {
    let sent = 0
    const { line } = await world(fixture, (arrival) => {
      let isOver = false
      arrival.whenGone(() => (isOver = true))
      for (; sent < 100_000 && !isOver; sent++) void arrival.send(message)
    })
    const taken = new ResponseRecorder()
    line.call(head('flood'), message, taken)
    expect(await fixture.until(taken.done)).toBe('Overloaded')
    expect(taken.messages.length).toBeLessThanOrEqual(limits.creditBytes / message.length)
  })
})
