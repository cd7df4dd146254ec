import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { type NitroError, utf8 } from '../../../base/index.ts'
import type { InboundCall } from '../../../src/platform/service/wire/inbound-call.ts'
import { dialApp, openCallPort } from '../../../src/platform/service/wire/port.ts'
import type { TransportFixture } from '../../compliance/transport.ts'
import { memoryFixture, wsFixture } from '../../net/fixtures.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { echo, head, limits, ResponseRecorder, world } from './world.ts'

const nothing = new Map<string, string>()

describe.each([
  ['memory', memoryFixture],
  ['WebSocket', wsFixture],
])('the end of calls over %s', (_name, open) => {
  let fixture: TransportFixture
  beforeEach(async () => {
    fixture = await open()
  })
  afterEach(() => fixture.close())

  test('a caller that leaves ends the other side at once, and hears nothing more', async () => {
    let arrival: InboundCall | undefined
    const { line, ask } = await world(fixture, (one) => (one.head.endpoint === 'many' ? (arrival = one) : echo(one)))
    const taken = new ResponseRecorder()
    const call = line.call(head('many'), undefined, taken)
    await ask('other', '1')
    const reads = arrival
      ?.messages()
      .next()
      .catch((error: NitroError) => error.code)
    const gone = new Promise<NitroError>((resolve) => arrival?.whenGone(resolve))
    call.cancel()
    expect((await fixture.until(gone)).code).toBe('Cancelled')
    expect(await fixture.until(reads as Promise<unknown>)).toBe('Cancelled')
    arrival?.reply(utf8('late'), nothing)
    expect(arrival?.send(utf8('late'))).toBeUndefined()
    arrival?.end(nothing)
    let isTold = false
    arrival?.whenGone(() => (isTold = true))
    expect(isTold).toBe(true)
    call.cancel()
    expect(await ask('other', '2')).toBe('other 2')
    expect([taken.messages, taken.headers, taken.error]).toEqual([[], undefined, undefined])
  })

  test('a retired line lets the calls under way end, and then closes', async () => {
    let arrival: InboundCall | undefined
    const { line, ask } = await world(fixture, (one) => (one.head.endpoint === 'slow' ? (arrival = one) : echo(one)))
    const slow = new ResponseRecorder()
    line.call(head('slow'), utf8(''), slow)
    await ask('other', '1')
    const left = new Promise<void>((resolve) => line.whenLeaving(resolve))
    line.retire()
    expect(line.isClosed).toBe(false)
    arrival?.reply(utf8('late'), nothing)
    expect(await fixture.until(slow.done)).toBe('late')
    await fixture.until(left)
    expect(line.isClosed).toBe(true)
  })

  test('answers on their way to a caller that has left are ignored', async () => {
    const { line, ask } = await world(fixture, (arrival) => {
      for (let i = 0; i < 10; i++) void arrival.send(utf8('x'))
      arrival.end(nothing)
    })
    const taken = new ResponseRecorder()
    const call = line.call(head('many'), utf8(''), taken)
    taken.onMessage = () => call.cancel()
    expect(await ask('many', '')).toBe('end')
    expect(taken.messages.length).toBe(1)
  })

  test('a broken link fails calls under way, which may have run; later ones surely do not', async () => {
    const gone: string[] = []
    const { line, port, ask } = await world(fixture, (one) => {
      if (one.head.endpoint === 'hang') one.whenGone(({ code }) => gone.push(code))
      else echo(one)
    })
    const taken = [new ResponseRecorder(), new ResponseRecorder()]
    for (const one of taken) line.call(head('hang'), utf8(''), one)
    let leaving = 0
    line.whenLeaving(() => leaving++)
    await ask('other', '1')
    await fixture.until(port.close())
    for (const one of taken) {
      expect(await fixture.until(one.done)).toBe('ConnectionClosed')
      expect(one.error?.executed).toBe('maybe')
    }
    expect([line.isClosed, leaving, gone]).toEqual([true, 1, ['ConnectionClosed', 'ConnectionClosed']])
    const late = new ResponseRecorder()
    line.call(head('late'), utf8(''), late)
    expect(await fixture.until(late.done)).toBe('ConnectionClosed')
    expect(late.error?.executed).toBe('no')
  })

  test('a line that its owner closes fails its calls, and the answering end hears of it', async () => {
    let hears: (code: string) => void = () => {}
    const gone = new Promise<string>((resolve) => (hears = resolve))
    const { line, ask } = await world(fixture, (one) => {
      if (one.head.endpoint === 'hang') one.whenGone(({ code }) => hears(code))
      else echo(one)
    })
    const taken = new ResponseRecorder()
    line.call(head('hang'), utf8(''), taken)
    await ask('other', '1')
    line.close()
    expect(await fixture.until(taken.done)).toBe('ConnectionClosed')
    expect(await fixture.until(gone)).toBe('ConnectionClosed')
  })

  test('more calls under way than one link may have are refused before any handler sees them', async () => {
    const held: InboundCall[] = []
    const { line } = await world(fixture, (arrival) => held.push(arrival), { callsMax: 3 })
    const all = Array.from({ length: 5 }, () => new ResponseRecorder())
    for (const taken of all) line.call(head('hold'), utf8(''), taken)
    expect(await fixture.until(Promise.all(all.slice(3).map(({ done }) => done)))).toEqual(['Overloaded', 'Overloaded'])
    expect(all[4]?.error?.executed).toBe('no')
    for (const arrival of held) arrival.reply(utf8('done'), nothing)
    expect(await fixture.until(Promise.all(all.slice(0, 3).map(({ done }) => done)))).toEqual(['done', 'done', 'done'])
  })

  test('a drain lets calls under way end, and answers those that were sent before the caller heard of it', async () => {
    const held: InboundCall[] = []
    const { line, port, ask } = await world(fixture, (arrival) =>
      arrival.head.endpoint === 'hold' ? held.push(arrival) : echo(arrival),
    )
    const [slow, late, refused] = [new ResponseRecorder(), new ResponseRecorder(), new ResponseRecorder()]
    line.call(head('hold'), utf8(''), slow)
    await ask('other', '1')
    const drained = port.drain(60_000)
    line.call(head('late'), utf8('1'), late)
    expect(await fixture.until(late.done)).toBe('late 1')
    expect(line.isDraining).toBe(true)
    line.call(head('refused'), utf8(''), refused)
    expect(await fixture.until(refused.done)).toBe('ConnectionClosed')
    expect([refused.error?.executed, line.isClosed]).toEqual(['no', false])
    held[0]?.reply(utf8('at last'), nothing)
    expect(await fixture.until(slow.done)).toBe('at last')
    await fixture.until(drained)
  })

  test('the patience of a drain ends', async () => {
    const { line, port } = await world(fixture, () => {})
    const taken = new ResponseRecorder()
    line.call(head('hang'), utf8(''), taken)
    await fixture.until(port.drain(30))
    expect(await fixture.until(taken.done)).toBe('ConnectionClosed')
  })

  test('twelve restarts under load fail no call', async () => {
    const common = { scheduler: fixture.scheduler, random: seededRandom(1), limits }
    const start = () => openCallPort(fixture.server, fixture.address, { ...common, take: echo })
    const dial = (to: string) => dialApp(fixture.client, to, { ...common, timeoutMs: 5_000 })
    let port = await fixture.until(start())
    let line = await fixture.until(dial(port.address))
    const outcomes = new Set<string>()
    let isOn = true
    let answered = 0
    let hundred = (): void => {}
    const caller = async (): Promise<void> => {
      while (isOn) {
        const taken = new ResponseRecorder()
        line.call(head('hello'), utf8('x'), taken)
        outcomes.add(await taken.done)
        if (++answered % 100 === 0) hundred()
      }
    }
    const callers = Array.from({ length: 20 }, caller)
    for (let i = 0; i < 12; i++) {
      await fixture.until(new Promise<void>((resolve) => (hundred = resolve)))
      const next = await fixture.until(start())
      const following = await fixture.until(dial(next.address))
      const old = line
      old.whenLeaving(() => (line = following))
      const drained = port.drain(5_000)
      await fixture.until(drained)
      port = next
    }
    isOn = false
    await fixture.until(Promise.all(callers))
    expect([...outcomes]).toEqual(['hello x'])
  })
})
