/**
 * `keep.js die DIR` stores a stream, records, settings and a document of the cluster, and then ends as the loss of power would end it.
 * `keep.js read DIR` prints them. It adds to `../0.1.0/keep.ts`, and may use the same directory.
 */
import { join } from 'node:path'
import { openNode } from 'nitrostate'
import { createApp } from 'nitrostate/service'

const [mode = 'read', directory = 'kept'] = process.argv.slice(2)
const print = (what: string, value: unknown): void => console.log(what, JSON.stringify(value))

const node = await openNode({ dataDir: join(directory, 'platform'), timeoutMs: 20_000 })
const app = createApp({ name: 'shop', cluster: node })
const orders = app.stream<{ item: string }>('orders', { partitions: 2, retainMs: 100 * 365 * 86_400_000 })
const customers = app.records<{ city: string }>('customers', { indexes: ['city'] })
const items = ['tea', 'milk', 'bread']

if (mode === 'die') {
  for (const item of items) await orders.append({ item }, { key: `customer of ${item}` })
  await customers.put('ann', { city: 'Bern' })
  await customers.put('bob', { city: 'Oslo' })
  await app.settings().set('db.poolSize', 20)
  await app.settings().set('db.host', 'db.example')
  const note = await node.store.doc('notes/1')
  await note.change((doc) => doc.text('body').insert(0, 'Meet at noon.')).anchored()
  await note.change((doc) => doc.counter('likes').add(3)).anchored()
  process.kill(process.pid, 'SIGKILL')
}

for await (const { sequence, key, value } of orders.read({ from: 'earliest' })) {
  print('event', [sequence, key, value])
  if (sequence === items.length) break
}
for await (const { id, value } of customers.find({ where: { city: 'Oslo' } })) print('found', [id, value])
print('record', (await customers.get('ann'))?.value)
print('settings', [await app.settings().get(), (await app.settings().versions()).length])
print('document', (await (await node.store.doc('notes/1')).read()).value())
await app.close()
await node.close()
