import { describe, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { sendToAll } from '../../../src/platform/service/broadcast/fan-out.ts'
import type { Caller } from '../../../src/platform/service/call/caller.ts'
import { CallWorld, instance } from '../call/world.ts'

const one = { delivered: 1, failed: 0 }
const full = { delivered: 0, failed: 1 }

/** Subscribers of the topic `a`, by their names, and how they answer. */
function world(subscribers: Record<string, { queues: string; answer: () => unknown }>) {
  const told: string[] = []
  const send = (): Promise<unknown> =>
    sendToAll({
      to: Object.entries(subscribers).map(([name, { queues }]) => ({
        instance: instance('topics', name, { a: queues }),
      })),
      topic: 'a',
      randomBelow: () => 0,
      deliver: async ({ instance: { address } }, queue) => {
        told.push(`${address}/${queue}`)
        return subscribers[address]!.answer() as Promise<typeof one>
      },
    })
  return { told, send }
}

const fails = (code: 'Timeout' | 'Unavailable' | 'PermissionDenied', executed: 'no' | 'maybe') => (): never => {
  throw new NitroError(code, 'for a test', { executed })
}

describe('one message to many', () => {
  test('goes to the next member of a queue if it surely was not taken, and never twice', async () => {
    const { told, send } = world({
      full: { queues: 'q *', answer: () => full },
      away: { queues: 'q', answer: fails('Unavailable', 'no') },
      silent: { queues: 'q', answer: fails('Timeout', 'maybe') },
      well: { queues: 'q r', answer: () => one },
    })
    expect(await send()).toEqual({ delivered: 1, failed: 2 })
    expect(told.sort()).toEqual(['away/q', 'full/', 'full/q', 'silent/q', 'well/r'])
  })

  test('is an error only if nobody took it because its sender may not broadcast', async () => {
    const denied = { queues: '*', answer: fails('PermissionDenied', 'no') }
    await expect(world({ denied }).send()).rejects.toMatchObject({ code: 'PermissionDenied' })
    expect(await world({ denied, well: { queues: '*', answer: () => one } }).send()).toEqual({
      delivered: 1,
      failed: 1,
    })
  })
})

describe('the calls of a broadcast', () => {
  const begin = (...addresses: string[]) => {
    const calls = new CallWorld()
    const peers = addresses.map((address) => calls.peer(address))
    for (const peer of peers) peer.answer = (call) => call.reply(one)
    calls.source.list(
      'topics',
      addresses.map((address) => instance('topics', address, { a: '*' })),
    )
    const send = (options: Parameters<Caller['broadcast']>[2] = {}): Promise<unknown> =>
      calls.until(calls.calling.broadcast('a', 'hi', options))
    return { calls, peers, send }
  }

  test('wait for nobody who is known to be out of reach', async () => {
    const { calls, peers, send } = begin('1', '2')
    const [, second] = peers
    second!.kill()
    expect(await send()).toEqual({ delivered: 1, failed: 1 })
    second!.dialMs = Infinity
    const beganMs = calls.time.monotonicMs()
    expect(await send()).toEqual({ delivered: 1, failed: 1 })
    expect(calls.time.monotonicMs() - beganMs).toBeLessThan(10)
  })

  test('are over with their time, and with their signal', async () => {
    const { calls, peers, send } = begin('1', '2')
    peers[0]!.answer = () => undefined
    expect(await send({ timeoutMs: 100 })).toEqual({ delivered: 1, failed: 1 })
    expect(peers[0]!.seen.map(({ cancelled }) => cancelled)).toEqual([true])
    const leaving = new AbortController()
    calls.time.after(50, () => leaving.abort(new Error('enough')))
    await expect(send({ signal: leaving.signal })).rejects.toThrow('enough')
    const { calling } = calls
    calls.time.after(50, () => void calling.close())
    await expect(send({ timeoutMs: 1_000 })).resolves.toEqual({ delivered: 1, failed: 1 })
  })
})
