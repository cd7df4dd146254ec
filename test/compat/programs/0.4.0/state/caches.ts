/** Two namespaces of Keyv. */
import { Keyv } from 'keyv'
import { keyvStore } from 'nitrostate/stores'
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

const longName = 'long'.repeat(100)
const cacheOf = ({ node }: Context, namespace: string) =>
  new Keyv(keyvStore(node.store), { namespace, throwOnErrors: true })

export const caches: Subject = {
  async write(context) {
    const prices = cacheOf(context, 'prices')
    await prices.setMany(['tea', 'milk', 'deleted', longName].map((key, value) => ({ key, value, ttl: centuryMs })))
    await prices.set('permanent', { cents: 5 })
    await prices.delete('deleted')
    await cacheOf(context, 'pages').set('/tea#top', '<p>', centuryMs)
  },

  async read(context) {
    print('prices', await cacheOf(context, 'prices').getMany(['tea', 'milk', 'deleted', longName, 'permanent']))
    for await (const pair of cacheOf(context, 'pages').iterator?.('pages') ?? []) print('page', pair)
  },

  async extend(context) {
    const prices = cacheOf(context, 'prices')
    await prices.set('tea', 9, centuryMs)
    print('the price of milk was cached', await prices.delete('milk'))
    await cacheOf(context, 'pages').clear()
  },
}
