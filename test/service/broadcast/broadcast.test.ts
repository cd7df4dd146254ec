import { afterEach, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { silentLogger } from '../../../base/index.ts'
import { openNode } from '../../../src/index.ts'
import type { Node } from '../../../src/index.ts'
import { createApp, topic } from '../../../src/platform/service/index.ts'
import type { App, AppOptions } from '../../../src/platform/service/index.ts'

const opened: { close(): Promise<unknown> }[] = []
const opens = <T extends { close(): Promise<unknown> }>(one: T): T => {
  opened.push(one)
  return one
}
const appOf = (options: AppOptions = {}): App => opens(createApp({ logger: silentLogger, ...options }))

async function clusterOfOne(): Promise<Node> {
  const cluster = opens(await openNode())
  await cluster.ready()
  return cluster
}

afterEach(async () => {
  for (const one of opened.splice(0).reverse()) await one.close()
})

describe('a broadcast', () => {
  test('within one process needs nothing beside it', async () => {
    const app = createApp().name('helloworld')
    const seen: string[] = []
    app.handle({ Handler: { call: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) } })
    app.subscribe('events', (event: { id: string }) => seen.push(event.id))
    const running = app.run()
    const { message } = await app.call<{ message: string }>('helloworld', 'Handler.Call', { name: 'Alice' })
    expect(message).toBe('Hello Alice')
    expect(await app.broadcast('events', { id: '1' })).toEqual({ delivered: 1, failed: 0 })
    expect(await app.broadcast('nothing', { id: '2' })).toEqual({ delivered: 0, failed: 0 })
    await app.close()
    await running
    expect(seen).toEqual(['1'])
  })

  test('reaches every subscription of a namespace, and one of each queue', async () => {
    const cluster = await clusterOfOne()
    const seen = new Map<string, number[]>()
    const subscriber = async (name: string, queue?: string, namespace = 'default'): Promise<void> => {
      const numbers: number[] = []
      seen.set(name, numbers)
      const app = appOf({ cluster, name, namespace }).subscribe('order.created', (n: number) => numbers.push(n), {
        queue,
      })
      await app.start()
    }
    await Promise.all([
      subscriber('audit'),
      ...['m1', 'm2', 'm3'].map((name) => subscriber(name, 'mailers')),
      subscriber('stock', 'stock'),
      subscriber('stranger', undefined, 'elsewhere'),
    ])
    const sender = appOf({ cluster })
    const count = 300
    const all = Array.from({ length: count }, (_, n) => n)
    for (let at = 0; at < count; at += 100) {
      const deliveries = await Promise.all(all.slice(at, at + 100).map((n) => sender.broadcast('Order.Created', n)))
      expect(new Set(deliveries.map(({ delivered, failed }) => `${delivered} ${failed}`))).toEqual(new Set(['3 0']))
    }
    await expect.poll(() => [...seen.values()].reduce((sum, { length }) => sum + length, 0)).toBe(3 * count)
    expect(seen.get('audit')).toEqual(all)
    expect(seen.get('stock')).toEqual(all)
    expect(seen.get('stranger')).toEqual([])
    const shares = ['m1', 'm2', 'm3'].map((name) => seen.get(name) ?? [])
    for (const { length } of shares) {
      expect(length).toBeGreaterThan(50)
      expect(length).toBeLessThan(150)
    }
    expect(shares.flat().sort((a, b) => a - b)).toEqual(all)
  })

  test('checks its message by the schema of its topic, on both sides', async () => {
    const cluster = await clusterOfOne()
    const created = topic('created', { schema: z.object({ at: z.string().transform((text) => new Date(text)) }) })
    const years: number[] = []
    await appOf({ cluster })
      .subscribe(created, ({ at }) => years.push(at.getUTCFullYear()))
      .start()
    const sender = appOf({ cluster })
    expect(await sender.broadcast(created, { at: '2026-01-01' })).toEqual({ delivered: 1, failed: 0 })
    await expect.poll(() => years).toEqual([2026])
    await expect(sender.broadcast(created, { at: 5 } as never)).rejects.toMatchObject({ code: 'InvalidArgument' })
    expect(await sender.broadcast('created', { at: 5 })).toEqual({ delivered: 0, failed: 1 })
  })

  test('is refused with names that are none, and topics are no service', async () => {
    const app = appOf()
    const refused = { code: 'InvalidArgument' }
    expect(() => app.subscribe('a.b.c', () => 0)).toThrow(expect.objectContaining(refused))
    expect(() => app.subscribe('a', () => 0, { queue: 'x y' })).toThrow('"x y" is no queue')
    expect(() => app.subscribe('a', undefined as never)).toThrow('the handler of the topic a must be a function')
    await expect(app.broadcast('', 1)).rejects.toMatchObject(refused)
    expect(() => app.name('topics').handle({ hello: () => 0 })).toThrow('no service can have the name topics')
  })
})
