/** The settings of the cluster: quotas, the bounds of the history, and other limits. */
import { print } from '../../0.2.0/engine/output.ts'
import { outcomeOf } from '../outcome.ts'
import type { Subject } from './subject.ts'

export const settings: Subject = {
  async write({ node: { admin, store } }) {
    await store.put('long', 'x'.repeat(1_400_000))
    await admin.configure({ quotaBytes: 1e9, quotaKeys: 5000, historyRevisions: 7000, historyMs: 0, historyBytes: 1e8 })
    await admin.configure({ valueBytes: 1_200_000, moduleFuel: 20_000_000, documentBytes: 8_000_000 })
  },

  async read({ node: { admin, store } }) {
    const all = await admin.settings()
    print('quotas', [all.quotaBytes, all.quotaKeys])
    print('history', [all.historyRevisions, all.historyMs, all.historyBytes])
    print('limits', [all.valueBytes, all.moduleFuel, all.documentBytes])
    print('the long value has', (await store.get('long'))?.value.length)
    const { kinds } = await admin.usage()
    print('documents and streams', [kinds.documents.count, kinds.streams.count])
  },

  async extend({ node: { admin, store } }) {
    print('a value beyond the limit', await outcomeOf(store.put('long', 'x'.repeat(1_300_000))))
    await admin.configure({ quotaKeys: 1 })
    print('a key beyond the quota', await outcomeOf(store.put('one too many', '')))
    await admin.configure({ quotaKeys: null })
  },
}
