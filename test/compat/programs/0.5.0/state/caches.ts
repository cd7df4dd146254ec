/** A Keyv with a bound, and one that keeps lasting data. */
import { Keyv } from 'keyv'
import { keyvStore } from 'nitrostate/stores'
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

const pagesOf = ({ node }: Context) =>
  new Keyv(keyvStore(node.store, { maxBytes: 1_000_000, timeoutMs: 60_000 }), {
    namespace: 'pages',
    throwOnErrors: true,
  })
const preferencesOf = ({ node }: Context) => new Keyv(keyvStore(node.store), { throwOnErrors: true })

export const caches: Subject = {
  async write(context) {
    const [pages, preferences] = [pagesOf(context), preferencesOf(context)]
    for (const path of ['/tea', '/milk', '/deleted']) await pages.set(path, `<p>${path}`, centuryMs)
    await pages.set('/', '<p>without a time to live')
    await pages.delete('/deleted')
    await preferences.set('ada', { language: 'en', avatar: Buffer.from([0, 255]) })
    await preferences.set('bob', { language: 'de' })
    await preferences.set('guest', { language: 'fr' }, centuryMs)
  },

  async read(context) {
    print('pages', await pagesOf(context).getMany(['/', '/tea', '/milk', '/deleted']))
    print('preferences', await preferencesOf(context).getMany(['ada', 'bob', 'guest']))
  },

  async extend(context) {
    await pagesOf(context).set('/tea', '<p>sold out', centuryMs)
    print('a page was cached', await pagesOf(context).delete('/milk'))
    await preferencesOf(context).set('bob', { language: 'it' })
    print('a preference was stored', await preferencesOf(context).delete('guest'))
  },
}
