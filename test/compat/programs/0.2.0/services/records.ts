/** Records: values of all types, indexes and their order, versions, cursors, and times to live. */
import type { App, RecordQuery, Records } from 'nitrostate/service'
import { until } from '../engine/output.ts'
import { allTypes, centuryMs, codeOf, collect, show } from './subject.ts'
import type { Subject } from './subject.ts'

interface Customer {
  readonly city: string
  readonly age: number
  readonly plan: string
}

/** Values of all types that an index sorts, in their order. */
const sorted = [undefined, null, false, true, -1.5, 2, 10, 3n, new Date(0), '10', '2', 'Z', 'ä', Uint8Array.of(1)]

function customers(app: App): Records<Customer> {
  return app.records<Customer>('customers', { indexes: ['city', 'age'] })
}

function ranked(app: App): Records<{ rank: unknown }> {
  return app.records<{ rank: unknown }>('ranked', { indexes: ['rank'] })
}

async function idsOf<T>(table: Records<T>, query: RecordQuery<T>): Promise<string> {
  return (await collect(table.find(query))).map(({ id }) => id).join(' ')
}

/** Applications keep versions and cursors, for example in links, so those of the release must stay good. */
async function saved(app: App, id: 'version' | 'cursor'): Promise<string> {
  const record = await app.records<string>('saved').get(id)
  if (record === undefined) throw new Error(`the saved ${id} is gone`)
  return record.value
}

export const records: Subject = {
  async write(app) {
    const table = customers(app)
    const { version } = await table.put('ann', { city: 'Bern', age: 36, plan: 'gold' })
    await table.put('bob', { city: 'Bern', age: 20, plan: 'free' })
    await table.put('bob', { city: 'Oslo', age: 21, plan: 'free' })
    await table.put('zoë/1', { city: 'Oslo', age: 9, plan: 'gold' }, { ttlMs: centuryMs })
    await table.put('deleted', { city: 'Oslo', age: 1, plan: 'gold' })
    await table.delete('deleted')
    await table.put('expired', { city: 'Oslo', age: 2, plan: 'gold' }, { ttlMs: 1 })
    await until('the record has expired', async () => (await table.get('expired')) === undefined)
    await app.records<string>('saved').put('version', version)
    for await (const { cursor } of table.find({ order: 'age', limit: 1 })) {
      await app.records<string>('saved').put('cursor', cursor)
    }
    await app.records<unknown>('values').put('all', allTypes)
    for (const [at, rank] of sorted.entries()) await ranked(app).put(String(at), { rank })
  },

  async read(app) {
    const table = customers(app)
    for await (const { id, value, expiresAt } of table.find()) show('record', [id, value, expiresAt !== undefined])
    const lasting = await table.get('zoë/1')
    show('~ version and expiry', [lasting?.version, lasting?.expiresAt])
    for (const city of ['Bern', 'Oslo']) show(`in ${city}`, await idsOf(table, { where: { city }, order: 'age' }))
    show('after the saved cursor', await idsOf(table, { order: 'age', after: await saved(app, 'cursor') }))
    show('all types', (await app.records<unknown>('values').get('all'))?.value)
    show('in reverse order', await idsOf(ranked(app), { order: 'rank', reverse: true }))
    show('found by value', await Promise.all(sorted.map((rank) => idsOf(ranked(app), { where: { rank } }))))
  },

  async extend(app) {
    const table = customers(app)
    const options = { ifVersion: await saved(app, 'version') }
    const moved = { city: 'Oslo', age: 37, plan: 'gold' }
    show('a put with the saved version', await codeOf(table.put('ann', moved, options)))
    show('the same put again', await codeOf(table.put('ann', moved, options)))
    await table.delete('bob')
    // A writer that names no index maintains the stored ones.
    await app.records<Customer>('customers').put('cem', { city: 'Bern', age: 15, plan: 'free' })
    const indexed = app.records<Customer>('customers', { indexes: ['plan'] })
    show('a new index finds', await idsOf(indexed, { where: { plan: 'gold' } }))
  },
}
