import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { ByteWriter, type NitroError, serviceFrames, utf8 } from '../../../base/index.ts'
import { acceptSession, clientHello, connectSession, type Hello, type Session } from '../../../net/index.ts'
import { dialApp } from '../../../src/platform/service/wire/port.ts'
import type { SendQueue } from '../../../src/platform/service/wire/send-queue.ts'
import { SendWindow } from '../../../src/platform/service/wire/flow-control.ts'
import { appHello } from '../../../src/platform/service/wire/limits.ts'
import { codeOf, type TransportFixture } from '../../compliance/transport.ts'
import { memoryFixture, wsFixture } from '../../net/fixtures.ts'
import { peer } from '../../net/peers.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { damage } from './damage.ts'
import { echo, head, limits, ResponseRecorder, world } from './world.ts'

const startId = new Uint8Array(8)
const timeoutMs = 5_000

test('whatever happens to frames on their way, an end refuses what it can not read, and every call ends once', async () => {
  await fc.assert(
    fc.property(fc.integer(), async (seed) => {
      expect((await damage(300, seed)).refused).toBeGreaterThan(0)
    }),
    { numRuns: 10 },
  )
})

test('nobody can give more credit than was used', () => {
  const outlet = { isFull: false, writer: new ByteWriter(), send: () => undefined } as unknown as SendQueue
  const sending = new SendWindow({ sendQueue: outlet, id: 1 }, 1_000, 1_000)
  void sending.send(new Uint8Array(100))
  expect(() => sending.granted(100)).not.toThrow()
  expect(() => sending.granted(1_000)).toThrow(expect.objectContaining({ code: 'MalformedFrame' }))
})

describe.each([
  ['memory', memoryFixture],
  ['WebSocket', wsFixture],
])('refusals over %s', (_name, open) => {
  let fixture: TransportFixture
  beforeEach(async () => {
    fixture = await open()
  })
  afterEach(() => fixture.close())

  const dialAs = async (address: string, hello: Hello): Promise<Session> => {
    const link = await fixture.client.dial(address, { timeoutMs })
    return connectSession(link, hello, { scheduler: fixture.scheduler, timeoutMs, verify: () => undefined })
  }

  test.each([
    ['of an unknown kind', 79, [1]],
    ['of a kind of the future', serviceFrames.notice, []],
    ['for a call that never was', serviceFrames.data, [1, 1]],
    ['without a number', serviceFrames.cancel, []],
    ['that is cut off', serviceFrames.call, [1, 4, 97]],
    ['with names out of order', serviceFrames.call, [9, 1, 97, 1, 98, 1, 99, 1]],
    ['that answers no drain', serviceFrames.drained, []],
  ])('a frame %s ends its own link alone', async (_what, kind, payload) => {
    const { port, ask } = await world(fixture, echo)
    const session = await fixture.until(dialAs(port.address, appHello(startId, limits)))
    const closed = new Promise<NitroError | undefined>((resolve) => session.start({ message() {}, close: resolve }))
    session.send(kind, Uint8Array.from(payload))
    expect((await fixture.until(closed))?.code).toBe('MalformedFrame')
    expect(await ask('still', 'here')).toBe('still here')
  })

  test('an answer that can not be read fails the calls of its line, which may have run', async () => {
    const sessions: Session[] = []
    const listener = await fixture.until(
      fixture.server.listen(fixture.address, (link) => {
        const answer = (): Hello => appHello(startId, limits)
        void acceptSession(link, { scheduler: fixture.scheduler, timeoutMs, answer }).then((session) => {
          sessions.push(session)
          session.start({ message: () => void session.send(serviceFrames.reply, Uint8Array.of(1, 200)), close() {} })
        })
      }),
    )
    const common = { scheduler: fixture.scheduler, random: seededRandom(1), limits, timeoutMs }
    const line = await fixture.until(dialApp(fixture.client, listener.address, common))
    const taken = new ResponseRecorder()
    line.call(head('hello'), utf8(''), taken)
    expect(await fixture.until(taken.done)).toBe('ConnectionClosed')
    expect(taken.error).toMatchObject({
      executed: 'maybe',
      message: expect.stringContaining('MalformedFrame') as string,
    })
  })

  test('members and clients of a cluster are refused by an app', async () => {
    const { port } = await world(fixture, echo)
    for (const hello of [clientHello('ada', startId), peer('n1')]) {
      expect(await fixture.until(codeOf(dialAs(port.address, hello)))).toBe('InvalidArgument')
    }
  })

  test('an app that dials a node is refused, and would not stay', async () => {
    const reasons: string[] = []
    const listener = await fixture.until(
      fixture.server.listen(fixture.address, (link) => {
        const answer = (): Hello => peer('n1')
        acceptSession(link, { scheduler: fixture.scheduler, timeoutMs, answer }).catch((error: NitroError) =>
          reasons.push(error.message),
        )
      }),
    )
    const common = { scheduler: fixture.scheduler, random: seededRandom(1), limits, timeoutMs }
    expect(await fixture.until(codeOf(dialApp(fixture.client, listener.address, common)))).toBe('InvalidArgument')
    expect(reasons).toEqual(['this address belongs to a node of a cluster, not to an app'])
  })
})
