import { X509Certificate } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { NitroError, text, utf8 } from '../../../base/index.ts'
import { ServiceError } from '../../../src/platform/service/definition/service-error.ts'
import type { InboundCall } from '../../../src/platform/service/wire/inbound-call.ts'
import type { TransportFixture } from '../../compliance/transport.ts'
import { memoryFixture, tcpFixture, tlsFixture, unixFixture, wsFixture } from '../../net/fixtures.ts'
import { testCredentials } from '../../net/tls-fixtures.ts'
import { echo, head, ResponseRecorder, world } from './world.ts'

describe.each([
  ['memory', memoryFixture],
  ['WebSocket', wsFixture],
  ['bare TCP', tcpFixture],
  ['Unix sockets', unixFixture],
])('calls over %s', (_name, open) => {
  let fixture: TransportFixture
  beforeEach(async () => {
    fixture = await open()
  })
  afterEach(() => fixture.close())

  test('many calls at once get their own answers', async () => {
    const { ask } = await world(fixture, echo)
    const answers = await Promise.all(Array.from({ length: 300 }, (_, i) => ask(`method${i % 7}`, String(i))))
    expect(answers).toEqual(answers.map((_, i) => `method${i % 7} ${i}`))
  })

  test('a head arrives as it was sent, also when its endpoint has been called before', async () => {
    const arrivals: InboundCall[] = []
    const { line } = await world(
      fixture,
      (arrival) => (arrivals.push(arrival), arrival.reply(utf8('ok'), new Map([['a', 'é']]))),
    )
    const heads = [
      head('hello'),
      head('hello', { codec: 'text', timeoutMs: 12.5, headers: new Map([['authorization', 'Bearer abc']]) }),
      head('hello', { service: 'other', idempotencyKey: 'k', headers: new Map([['nitrostate-user', 'ada']]) }),
      head('x'.repeat(5_000)),
      head('hello', { timeoutMs: 0 }),
    ]
    for (const one of [...heads, ...heads]) {
      const taken = new ResponseRecorder()
      line.call(one, utf8('in'), taken)
      expect(await fixture.until(taken.done)).toBe('ok')
      expect(taken.headers?.get('a')).toBe('é')
    }
    const expected = heads.map((one) => ({ ...one, timeoutMs: one.timeoutMs === 12.5 ? 13 : one.timeoutMs }))
    expect(arrivals.map((arrival) => arrival.head)).toEqual([...expected, ...expected])
    expect(arrivals[1]?.credentials.token).toBe('abc')
    expect(arrivals[2]?.credentials.onBehalfOf).toBe('ada')
  })

  test('messages flow both ways until each side has ended', async () => {
    const { line } = await world(fixture, (arrival) => {
      const answer = async (): Promise<void> => {
        for await (const message of arrival.messages()) await arrival.send(utf8(text(message).toUpperCase()))
        arrival.end(new Map([['seen', 'all']]))
      }
      void answer()
    })
    const taken = new ResponseRecorder()
    const call = line.call(head('chat'), undefined, taken)
    for (const word of ['a', '', 'b']) void call.send(utf8(word))
    call.end()
    expect(await fixture.until(taken.done)).toBe('end')
    expect(taken.messages.map(text)).toEqual(['A', '', 'B'])
    expect(taken.headers?.get('seen')).toBe('all')
  })

  test('an error arrives whole', async () => {
    const details = { left: 3, nested: { list: [1, { a: null }] } }
    const errors = [
      new ServiceError('OutOfStock', 'only 3 are left', { status: 409, details }),
      new NitroError('Conflict', 'again', { retryable: false, executed: 'maybe', details }),
    ]
    const { line } = await world(fixture, (arrival) => arrival.fail(errors.shift() as NitroError, new Map()))
    const [refused, failed] = [new ResponseRecorder(), new ResponseRecorder()]
    line.call(head('buy'), utf8('4'), refused)
    expect(await fixture.until(refused.done)).toBe('ServiceError')
    expect(refused.error).toBeInstanceOf(ServiceError)
    const refusal = { message: 'only 3 are left', reason: 'OutOfStock', status: 409, executed: 'yes', details }
    expect(refused.error).toMatchObject(refusal)
    line.call(head('buy'), utf8('4'), failed)
    expect(await fixture.until(failed.done)).toBe('Conflict')
    expect(failed.error).toMatchObject({ message: 'again', retryable: false, executed: 'maybe', details })
  })
})

test('in TLS an arrival has the certificate that the caller showed, if the cluster has issued it', async () => {
  const fixture = await tlsFixture()
  const seen: InboundCall[] = []
  const { ask } = await world(fixture, (arrival) => {
    seen.push(arrival)
    echo(arrival)
  })
  await ask('hello', '')
  const { user } = await testCredentials()
  const wanted = new X509Certificate(user.certificates).raw
  expect(wanted.equals(seen[0]?.credentials.certificate ?? new Uint8Array())).toBe(true)
  await fixture.close()
})
