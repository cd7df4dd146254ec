/** A collection with a schema and a mirror, and records that are found by ranges. */
import { z } from 'zod'
import { print } from '../../0.2.0/engine/output.ts'
import { outcomeOf } from '../outcome.ts'
import type { Context, Subject } from './subject.ts'

const User = z.object({ name: z.string(), visits: z.number().default(0), since: z.coerce.date().optional() })
const usersOf = ({ node }: Context) => node.store.collection('users/', { schema: User })
const peopleOf = ({ app }: Context) => app.records<{ age: number }>('people', { indexes: ['age'] })

export const collections: Subject = {
  async write(context) {
    await usersOf(context).put('ada', { name: 'Ada', since: new Date(86_400_000) })
    await usersOf(context).put('guest', { name: 'Guest' }, { ttlMs: 1_000_000_000 })
    await context.node.store.put('users/wrong', '{"name":7}')
    for (const age of [65, 18, -1, 40.5]) await peopleOf(context).put(`aged ${age}`, { age })
  },

  async read(context) {
    const users = usersOf(context)
    print('the text of a user', (await context.node.store.get('users/ada'))?.text())
    print('an invalid user', await outcomeOf(users.get('wrong')))
    for await (const { id, value } of users.list({ onInvalid() {} })) print(`user ${id}`, value)
    for await (const { id } of peopleOf(context).find({ range: { age: { gte: 18, lt: 65 } } })) print('in range', id)
  },

  async extend(context) {
    const users = usersOf(context)
    await using mirror = await users.mirror()
    await users.update('ada', (user) => user && { ...user, visits: user.visits + 1 })
    const { revision } = await context.node.store
      .txn()
      .if(users.key('bob').missing())
      .then(users.op.put('bob', { name: 'Bob' }), users.op.delete('guest'))
      .commit()
    await mirror.reach(revision)
    print('mirror', [
      [...mirror.snapshot().values.keys()].toSorted(),
      mirror.get('ada')?.visits,
      [...mirror.invalid.keys()],
    ])
  },
}
