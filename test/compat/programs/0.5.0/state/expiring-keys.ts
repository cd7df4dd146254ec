/** Keys whose time to live was set afterwards or prolonged, and the lease of a deleted one under a quota. */
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Subject } from '../../0.3.0/state/subject.ts'

export const expiringKeys: Subject = {
  async write({ node: { admin, store } }) {
    await admin.configure({ quotaKeys: 5000 })
    for (const name of ['kept', 'prolonged', 'deleted']) await store.put(`links/${name}`, name, { ttlMs: centuryMs })
    for (const name of ['permanent', 'limited']) await store.put(`links/${name}`, name)
    await store.expire('links/prolonged', 2 * centuryMs)
    await store.expire('links/limited', centuryMs)
    await store.delete('links/deleted')
  },

  async read({ node: { store } }) {
    for await (const entry of store.entries({ prefix: 'links/' })) {
      const centuries = Math.round(((await store.timeToLive(entry.key)) ?? 0) / centuryMs)
      print(entry.keyText(), `${entry.text()} for ${centuries} centuries`)
    }
  },

  async extend({ node: { store } }) {
    print('a deleted key is prolonged', await store.expire('links/deleted', centuryMs))
    await store.expire('links/kept', 2 * centuryMs)
    await store.delete('links/limited')
  },
}
