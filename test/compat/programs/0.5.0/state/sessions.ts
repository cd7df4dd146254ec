/** Sessions that share leases, one that was renewed, and one that was destroyed. */
import { sessionStore } from 'nitrostate/stores'
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

const cookieUntil = (year: number) => ({ expires: new Date(`${year}-01-01`), originalMaxAge: centuryMs })
const sessionsOf = ({ node }: Context) => sessionStore(node.store, { ttlMs: centuryMs })

export const sessions: Subject = {
  async write(context) {
    const store = sessionsOf(context)
    for (const user of ['ada', 'bob', 'cem', 'ended'])
      await store.set(user, { cookie: cookieUntil(2100), user, cart: [{ product: 'tea' }] })
    await store.set('visitor', { cookie: {}, theme: 'dark' })
    await store.touch('bob', { ...(await store.get<object>('bob')), cookie: cookieUntil(2110) })
    await store.destroy('ended')
  },

  async read(context) {
    const store = sessionsOf(context)
    for (const id of (await store.ids()).toSorted()) print(`session ${id}`, await store.get(id))
    print('the destroyed session', await store.get('ended'))
  },

  async extend(context) {
    const store = sessionsOf(context)
    await store.set('ada', { ...(await store.get<object>('ada')), cart: [] })
    await store.destroy('cem')
  },
}
