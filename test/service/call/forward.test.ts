import { describe, expect, test } from 'vitest'
import { utf8 } from '../../../base/index.ts'
import { CallWorld } from './world.ts'

const call = { service: 'greeter', endpoint: 'hello', contentType: 'application/json' }

describe('a forwarded call', () => {
  test('passes bytes on as they are, with what its caller has shown', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    const body = utf8(' { "name" : "Ada" } ')
    peer!.answer = (one) => one.taker.reply(utf8('  "as it was"'), new Map([['x-left', '3']]))
    const headers = { 'X-Shop': 'north', 'Nitrostate-User': 'root' }
    const answer = await world.until(world.calling.forward({ ...call, body, headers, token: 't' }))
    expect(answer).toEqual({
      contentType: 'application/json',
      headers: new Map([['x-left', '3']]),
      body: utf8('  "as it was"'),
    })
    const { head, input } = peer!.seen[0]!
    expect([input, head.codec, [...head.headers]]).toEqual([
      { name: 'Ada' },
      'json',
      [
        ['x-shop', 'north'],
        ['authorization', 'Bearer t'],
      ],
    ])
    await world.until(world.calling.forward({ ...call, body, onBehalfOf: 'ada' }))
    expect([...peer!.seen[1]!.head.headers]).toEqual([['nitrostate-user', 'ada']])
  })

  test('has many inputs and many answers if the two sides say so', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.latencyMs = 20
    peer!.answer = (one) => {
      for (const input of one.inputs) one.message(input)
      one.end()
    }
    const body = (async function* () {
      yield utf8('1')
      yield utf8('2')
    })()
    const answer = await world.until(world.calling.forward({ ...call, body }))
    const items: Uint8Array[] = []
    for await (const item of answer.body as AsyncIterable<Uint8Array>) items.push(item)
    expect(items).toEqual([utf8('1'), utf8('2')])
  })

  test('with unaryTimeoutMs times out unless a stream has begun', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    const forward = () => world.until(world.calling.forward({ ...call, body: utf8('1'), unaryTimeoutMs: 1_000 }))
    peer!.answer = (one) => one.message(1)
    await forward()
    peer!.answer = () => undefined
    await expect(forward()).rejects.toMatchObject({ code: 'Timeout' })
    await expect(forward()).rejects.toMatchObject({ code: 'Timeout' })
    expect(peer!.seen.map(({ cancelled }) => cancelled)).toEqual([false, true, true])
  })

  test('rejects if its first answer is an error, or its media type is unknown', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = (one) => one.fail('ServiceError')
    const body = utf8('1')
    await expect(world.until(world.calling.forward({ ...call, body }))).rejects.toMatchObject({ code: 'ServiceError' })
    const strange = world.calling.forward({ ...call, body, contentType: 'image/png' })
    await expect(strange).rejects.toMatchObject({ code: 'InvalidArgument' })
  })

  test('ends at the service when the one who reads the answers leaves', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = (one) => one.message(1)
    const { body } = await world.until(world.calling.forward({ ...call, body: utf8('1') }))
    for await (const _item of body as AsyncIterable<Uint8Array>) break
    expect(peer!.seen[0]!.cancelled).toBe(true)
  })
})
