/** Streams: with groups and dead letters, in full blocks, cut by retention, empty, and removed. */
import { createHash } from 'node:crypto'
import { put } from 'nitrostate'
import type { App, Stream } from 'nitrostate/service'
import { until } from '../engine/output.ts'
import { allTypes, centuryMs, collect, show } from './subject.ts'
import type { Subject } from './subject.ts'

const customers = ['ann', 'bob', 'cem', 'dan', 'eva', 'zoë']

function orders(app: App): Stream<string> {
  return app.stream<string>('orders', { partitions: 4, retainMs: centuryMs })
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

/** Appends 320 kB, which fill several blocks. */
async function fill(stream: Stream): Promise<void> {
  for (let batch = 0; batch < 10; batch++) {
    await stream.append(Array.from({ length: 50 }, (_, at) => sha256(`${batch}/${at}`).repeat(10)))
  }
}

/** Lets a group handle all orders that it has not handled yet, and resolves with their sequences. */
async function drain(app: App, group: string): Promise<number[]> {
  const handled: number[] = []
  await using consumer = orders(app).consume(
    group,
    async ({ sequence, value }, context) => {
      if (value === 'poison') throw new Error('no such item')
      await context
        .txn()
        .then(put(`shop/${group}/${sequence}`, value))
        .commit()
      handled.push(sequence)
    },
    { from: 'earliest', attempts: 2, ttlMs: 60_000 },
  )
  await consumer.ready()
  await until(`${group} has handled all orders`, async () => {
    const { groups } = await orders(app).status()
    return groups.find(({ name }) => name === group)?.lag === 0
  })
  await consumer.close()
  return handled.sort((a, b) => a - b)
}

export const streams: Subject = {
  async write(app) {
    const { store, streams: raw } = await app.state()
    for (const key of customers) await orders(app).append('tea', { key, id: `first of ${key}` })
    await orders(app).append('poison', { key: 'ann' })
    await drain(app, 'billing')
    await orders(app).append(['milk', 'bread'], { key: 'bob' })
    await store
      .txn()
      .then(put('shop/paid', 'yes'), orders(app).appended('salt', { key: 'cem' }))
      .commit()
    await raw.begin('shop/orders', 'audit', 3)
    await raw.move('shop/orders', 'audit', [{ partition: 1, next: 5, attempts: 2 }])

    await app.stream('values').append(allTypes)
    await fill(app.stream('long', { partitions: 1 }))
    await fill(app.stream('trimmed', { partitions: 1, retainBytes: 150_000 }))
    await raw.set('shop/empty', { partitions: 2 })
    await raw.begin('shop/empty', 'waiting', 'end')
    await app.stream('removed').append('gone')
    await raw.remove('shop/removed')
  },

  async read(app) {
    const { streams: raw } = await app.state()
    for await (const { name } of raw.list()) {
      const status = await raw.status(name)
      if (status === undefined) throw new Error(`${name} is listed, but has no status`)
      const { number, first, next, partitions, retainBytes, retainMs } = status
      show(name, { number, first, next, partitions, retainBytes, retainMs })
      const stream = app.stream(name.slice('shop/'.length))
      for (const { name: group, position, lag } of (await stream.status()).groups)
        show('  group', [group, position, lag])
      const events = await collect(stream.read({ from: 'earliest' }))
      const contents = events.map(({ sequence, key, value, burial }) => [sequence, key, value, burial])
      show('  events', events.length > 100 ? [events.length, sha256(JSON.stringify(contents))] : contents)
    }
    const { events } = await raw.read('shop/orders', { from: 1 })
    show('partitions of the orders', events.map(({ partition }) => partition).join(' '))
    show(
      '~ times of the first orders',
      events.slice(0, 10).map(({ atMs }) => atMs),
    )
    const audit = await raw.status('shop/orders', { group: 'audit' })
    show(
      'offsets and attempts',
      audit?.groups[0]?.places.map(({ next, attempts }) => [next, attempts]),
    )
  },

  async extend(app) {
    show('a known id gives', (await orders(app).append('tea', { key: 'bob', id: 'first of bob' })).sequence)
    // Each key must stay in its partition, or its events would lose their order.
    for (const key of customers) await orders(app).append('coffee', { key })
    show('billing goes on with', await drain(app, 'billing'))
    await fill(app.stream('trimmed'))
    await app.stream('removed').append('anew')
  },
}
