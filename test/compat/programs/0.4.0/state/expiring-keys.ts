/** Keys and counters with a time to live, some of which were rewritten or deleted. */
import { put } from 'nitrostate'
import { print, until } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Subject } from '../../0.3.0/state/subject.ts'

const long = { ttlMs: centuryMs }
const brief = { ttlMs: 1000 }

export const expiringKeys: Subject = {
  async write({ node: { store } }) {
    for (const name of ['put', 'deleted', 'permanent', 'prolonged']) await store.put(`expiring/${name}`, name, long)
    await store
      .txn()
      .then(put('expiring/txn', 'txn', long))
      .commit()
    await store.add('expiring/counter', 41, long)
    await store.put('expiring/permanent', 'rewritten')
    await store.put('expiring/prolonged', '', { ignoreValue: true, ttlMs: 2 * centuryMs })
    await store.put('lease of the deleted key', String((await store.get('expiring/deleted'))?.lease))
    await store.delete('expiring/deleted')
    await store.put('brief', 'soon gone', brief)
  },

  async read({ node: { store, leases } }) {
    for (const entry of (await store.range({ prefix: 'expiring/' })).entries) {
      const lease = entry.lease === 0 ? undefined : await leases.timeToLive(entry.lease)
      print(entry.keyText(), { value: entry.text(), centuries: lease && Math.round(lease.remainingMs / centuryMs) })
    }
  },

  async extend({ node: { store } }) {
    print('the counter', (await store.add('expiring/counter', 1, brief)).value)
    const lease = Number((await store.get('lease of the deleted key'))?.text())
    await store.put('expiring/deleted', 'back on its lease', { lease })
    await store.delete('expiring/txn')
    await until('the brief key has expired', async () => (await store.get('brief')) === undefined)
  },
}
