import { expect, test } from 'vitest'
import { systemScheduler, utf8 } from '../../../base/index.ts'
import type { InboundCall } from '../../../src/platform/service/wire/inbound-call.ts'
import { inProcessConnection } from '../../../src/platform/service/wire/port.ts'
import { seededRandom, VirtualTime } from '../../net/schedulers.ts'
import { echo, head, limits, ResponseRecorder } from './world.ts'

test.each([
  ['the real event loop', systemScheduler],
  ['virtual time', new VirtualTime()],
])('an app calls itself on %s as it calls others', async (_name, scheduler) => {
  const until = <T>(promise: Promise<T>): Promise<T> =>
    scheduler instanceof VirtualTime ? scheduler.until(promise) : promise
  const arrivals: InboundCall[] = []
  const take = (arrival: InboundCall): void => {
    arrivals.push(arrival)
    echo(arrival)
  }
  const line = await until(inProcessConnection({ scheduler, random: seededRandom(1), limits, take }))
  const taken = new ResponseRecorder()
  line.call(head('hello'), utf8('me'), taken)
  expect(await until(taken.done)).toBe('hello me')
  expect(arrivals[0]?.credentials.isOwn).toBe(true)
  line.close()
})

test('messages may be as large as the limits say, whatever links carry by default', async () => {
  const large = { ...limits, messageBytesMax: 20 * 1024 * 1024 }
  const take = (arrival: InboundCall): void => arrival.reply(arrival.input as Uint8Array, new Map())
  const line = await inProcessConnection({ scheduler: systemScheduler, random: seededRandom(1), limits: large, take })
  const length = await new Promise<number>((resolve, reject) => {
    const taker = { reply: (message: Uint8Array) => resolve(message.length), message() {}, end() {}, failed: reject }
    line.call(head('large'), new Uint8Array(large.messageBytesMax), taker)
  })
  expect(length).toBe(large.messageBytesMax)
  line.close()
})
