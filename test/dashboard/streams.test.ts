import { describe, expect, test, vi } from 'vitest'
import { text } from '../../base/index.ts'
import type { EventStreams } from '../../src/api/index.ts'
import { readUsedNamespaces } from '../../src/platform/dashboard/frame/used-namespaces.ts'
import { readEventPage } from '../../src/platform/dashboard/streams/event-pages.ts'
import { readStream, readStreams } from '../../src/platform/dashboard/streams/progress.ts'
import { discardDeadLetters, pendingDeadLetters, retryDeadLetters } from '../../src/platform/service/codec.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { openShop } from './fixture.ts'

const firstPage = { from: '', rowsMax: 3 }
const orders = 'shop/orders'

/** Appends five events of one key, of which the group billing gives up the first three. */
async function failOrders(streams: EventStreams) {
  await streams.append(
    orders,
    ['one', 'two', 'three', 'four', 'five'].map((value) => ({ value, key: 'ada' })),
  )
  await streams.begin(orders, 'billing', 1)
  const { events } = await streams.read(orders, { from: 1 })
  for (const event of events.slice(0, 3)) await streams.bury(orders, 'billing', event, { attempts: 5, reason: 'no' })
}

describe('the list of streams', () => {
  test('has the highest lag and the dead letters of each stream, and no rows for dead-letter streams', async () => {
    const { node, root } = await openShop()
    await failOrders(node.streams)
    await node.streams.begin(orders, 'mail', 'end')
    await node.streams.set('shop/orders-eu', {})
    await node.streams.set('shopping/other', {})
    expect((await readStreams(root, '', firstPage)).rows).toMatchObject([
      { name: 'orders', lag: 2, deadLetters: 3 },
      { name: 'orders-eu', lag: undefined, deadLetters: 0 },
    ])
  })

  test('has pages that give every stream once, whatever its name', async () => {
    const { node, root } = await openShop()
    const names = ['<b>', 'a', 'a/b?c#d', 'b', 'größe']
    for (const name of names) await node.streams.set(`shop/${name}`, {})
    const first = await readStreams(root, '', firstPage)
    const second = await readStreams(root, '', { ...firstPage, from: first.next! })
    expect([...first.rows, ...second.rows].map(({ name }) => name)).toEqual(names)
    expect(second).toMatchObject({ count: 5, next: undefined })
    expect((await readStreams(root, 'grö', firstPage)).names).toEqual(['größe'])
  })

  test('follows permissions on prefixes and on single streams, and does not count hidden dead letters as none', async () => {
    const { node, readerOf } = await openShop()
    await failOrders(node.streams)
    for (const name of ['mails', 'secret']) await node.streams.set(`shop/${name}`, {})
    const ada = readerOf(
      ['\0nshop/streams/orders'],
      ['\0nshop/streams/gone'],
      ['\0nshop/streams/m', '\0nshop/streams/n'],
    )
    expect((await readStreams(ada, '', firstPage)).rows).toMatchObject([
      { name: 'mails' },
      { name: 'orders', deadLetters: undefined },
    ])
    expect((await readStream(ada, 'orders', firstPage))?.groups.rows).toEqual([{ name: 'billing', position: 4 }])
  })

  test('can be opened in a namespace that has only streams, or only records', async () => {
    const { node, app } = await openShop()
    await app.records('users').put('ada', 1)
    await node.streams.set('depot/parcels', {})
    await using post = createApp({ cluster: node, namespace: 'post' })
    await post.queue('mails').add(1)
    expect(await readUsedNamespaces(node, '')).toEqual(['shop', 'depot', 'post'])
    for (const name of ['shop', 'depot', 'post']) expect(await readUsedNamespaces(node, `${name}/`)).toEqual([name])
    expect(await readUsedNamespaces(node, 'sho/')).toEqual([])
  })

  test('can be opened in each of 300 namespaces, however many keys they have', async () => {
    const { node } = await openShop()
    const names = Array.from({ length: 300 }, (_, at) => `n${100 + at}`)
    await Promise.all(names.map((name) => node.store.put(`\0n${name}/settings/a`, '')))
    await Promise.all(names.map((name) => node.store.put(`\0nn200/settings/${name}`, '')))
    expect(await readUsedNamespaces(node, '')).toEqual(names)
  })
})

describe('the groups of a stream', () => {
  test('have no negative lag, and none for events that retention has dropped', async () => {
    const { node, root } = await openShop()
    await node.streams.set(orders, { retainBytes: 100_000 })
    await node.streams.begin(orders, 'ahead', 1000)
    await node.streams.begin(orders, 'stopped', 1)
    for (let count = 0; count < 5; count++) await node.streams.append(orders, [{ value: new Uint8Array(70_000) }])
    const { status, groups } = (await readStream(root, 'orders', firstPage))!
    expect(status.first).toBeGreaterThan(1)
    expect(groups.rows.map(({ position }) => position)).toEqual([status.next, status.first])
  })

  test('count their consumers', async () => {
    const { node, app, root } = await openShop()
    await app.stream('orders').append(1)
    await node.streams.begin(orders, 'mail', 1)
    await new Promise((resolve) => void app.stream('orders').consume('billing', resolve, { from: 'earliest' }))
    expect((await readStream(root, 'orders', firstPage))?.groups.rows).toMatchObject([
      { consumers: 1 },
      { consumers: 0 },
    ])
  })

  test('leave dead letters that can still be found after the group or the stream is removed', async () => {
    const { node, root } = await openShop()
    await failOrders(node.streams)
    await node.streams.remove(orders, { group: 'billing' })
    expect((await readStream(root, 'orders', firstPage))?.groups.rows).toMatchObject([
      { name: 'billing', position: undefined, deadLetters: 3 },
    ])
    await node.streams.remove(orders)
    expect((await readStreams(root, '', firstPage)).names).toEqual(['orders.dead.billing'])
  })

  test('get each dead letter once and in order, although a retry is cancelled and two others overlap', async () => {
    const { node, root } = await openShop()
    const { streams, store } = node
    await failOrders(streams)
    const cancel = new AbortController()
    const appended: EventStreams['appended'] = (stream, events) => {
      if (text(events[0]!.value as Uint8Array) === 'two') cancel.abort(new Error('cancelled'))
      return streams.appended(stream, events)
    }
    const cancelled = retryDeadLetters(
      { store, streams: { ...streams, appended } },
      { stream: orders, group: 'billing', which: 'all' },
      {
        signal: cancel.signal,
      },
    )
    await expect(cancelled).rejects.toThrow(/cancelled|abort/i)
    expect((await readStreams(root, '', firstPage)).rows).toMatchObject([{ deadLetters: 2 }])
    await Promise.all([1, 2].map(() => retryDeadLetters(node, { stream: orders, group: 'billing', which: 'all' }, {})))
    expect((await streams.read(orders, { from: 6 })).events.map(({ value }) => text(value))).toEqual([
      'one',
      'two',
      'three',
    ])
    expect((await readStreams(root, '', firstPage)).rows).toMatchObject([{ deadLetters: 0 }])
  })
})

describe.each([
  ['a retry', retryDeadLetters],
  ['a discard', discardDeadLetters],
])('%s of the counted dead letters', (_, settle) => {
  async function countThenFailOneMore() {
    const { node, root } = await openShop()
    await failOrders(node.streams)
    const [{ lettersEnd }] = (await readStream(root, 'orders', firstPage))!.groups.rows
    const [event] = (await node.streams.read(orders, { from: 4 })).events
    await node.streams.bury(orders, 'billing', event, { attempts: 5, reason: 'later' })
    const pending = () => pendingDeadLetters(node.streams, `${orders}.dead.billing`, {})
    return { node, pending, all: { stream: orders, group: 'billing', which: 'all' as const }, before: lettersEnd }
  }

  test('leaves a letter that came after the count', async () => {
    const { node, pending, all, before } = await countThenFailOneMore()
    expect(await settle(node, { ...all, before }, {})).toBe(3)
    expect(await pending()).toMatchObject({ first: 4, count: 1 })
  })

  test('brings back no later letter that somebody else has settled', async () => {
    for (const which of ['all', 4] as const) {
      const { node, pending, all, before } = await countThenFailOneMore()
      await discardDeadLetters(node, { ...all, which }, {})
      expect(await settle(node, { ...all, before }, {})).toBe(which === 'all' ? 0 : 3)
      expect(await pending()).toMatchObject({ count: 0 })
    }
  })
})

describe('pages of events', () => {
  const newest = { to: Infinity, rowsMax: 3 }

  test('run from the newest to the oldest, with large, undecodable and binary values', async () => {
    const { node, app } = await openShop()
    await app.stream('orders').append([{ id: 2n ** 70n }, 'x'.repeat(500_000), 'y'.repeat(500_000)])
    await node.streams.append(orders, [
      { value: '{"a":1}' },
      { value: Uint8Array.of(0xc1, 0), key: Uint8Array.of(255) },
    ])
    const status = (await node.streams.status(orders))!
    const first = await readEventPage(node.streams, status, newest)
    const second = await readEventPage(node.streams, status, { ...newest, to: first.older! })
    expect([...first.rows, ...second.rows].map(({ preview }) => preview)).toEqual([
      '2 B, no text',
      '{"a":1}',
      `"${'y'.repeat(159)}…`,
      `"${'x'.repeat(159)}…`,
      '{"id": 1180591620717411303424n}',
    ])
    expect([first.rows[0]?.key, second.older]).toEqual([String.raw`\xff`, undefined])
  })

  test('read only new events at a refresh, unless the stream was made anew', async () => {
    const { streams } = (await openShop()).node
    const read = vi.fn<EventStreams['read']>((stream, options) => streams.read(stream, options))
    let last: Awaited<ReturnType<typeof readEventPage>> | undefined
    const after = async (...values: string[]) => {
      await streams.append(
        orders,
        values.map((value) => ({ value })),
      )
      last = await readEventPage({ read }, (await streams.status(orders))!, newest, last)
      return last.rows.map(({ preview }) => preview).join()
    }
    await after('a1', 'a2', 'a3')
    expect(await after('a4')).toBe('a4,a3,a2')
    expect(read.mock.calls.map(([, { from }]) => from)).toEqual([1, 4])
    await streams.remove(orders)
    expect(await after('b1', 'b2', 'b3', 'b4')).toBe('b4,b3,b2')
  })
})
