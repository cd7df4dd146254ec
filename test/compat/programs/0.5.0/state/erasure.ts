/** A state from which a deleted key and an overwritten value were erased. Writing it needs flag 25. */
import { print } from '../../0.2.0/engine/output.ts'
import { outcomeOf } from '../../0.3.0/outcome.ts'
import type { Subject } from '../../0.3.0/state/subject.ts'

export const erasure: Subject = {
  async write({ node: { store } }) {
    await store.put('people/ada', 'to be erased')
    const before = await store.put('people/bob', 'an old address')
    await store.put('people/bob', 'a new address')
    await store.compact((await store.delete('people/ada')).revision, { erase: true })
    await store.put('people/bob', 'a later address')
    await store.put('before the erasure', String(before.revision))
  },

  async read({ node: { store } }) {
    const revision = Number((await store.get('before the erasure'))?.text())
    print('a read from before the erasure', await outcomeOf(store.range({ prefix: 'people/', revision })))
    for await (const entry of store.entries({ prefix: 'people/' }))
      print(entry.keyText(), [entry.text(), entry.version])
  },

  async extend({ node: { store } }) {
    await store.put('people/ada', 'back again')
    await store.compact((await store.delete('people/bob')).revision, { erase: true })
  },
}
