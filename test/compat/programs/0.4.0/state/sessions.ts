/** Sessions, stored by the calls that express-session and `@fastify/session` make. */
import { promisify } from 'node:util'
import { sessionStore } from 'nitrostate/stores'
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

const cookie = { expires: new Date('2100-01-01'), originalMaxAge: centuryMs }
const ofFastify = { cookie, __fastifySessionMetadata: { generation: 'first' } }
const longId = 'long'.repeat(100)

export function sessionsOf({ node }: Context) {
  const store = sessionStore(node.store, { ttlMs: centuryMs })
  return {
    get: promisify(store.get.bind(store)<object>),
    set: promisify<string, object, void>(store.set.bind(store)),
    compareAndSet: promisify<string, string, object, void>(store.compareAndSet.bind(store)),
    touch: promisify<string, object, void>(store.touch.bind(store)),
    destroy: promisify(store.destroy.bind(store)),
    length: promisify(store.length.bind(store)),
  }
}

export const sessions: Subject = {
  async write(context) {
    const { set, destroy } = sessionsOf(context)
    for (const id of ['ada', 'a/b%#ü', 'ended']) await set(id, { cookie, user: id })
    await set(longId, { cookie: {}, user: 'without an expiry' })
    await set('fastify', { ...ofFastify, cart: 1 })
    await set('expired', { cookie: { expires: new Date('2000-01-01') } })
    await destroy('ended')
  },

  async read(context) {
    const { get, length } = sessionsOf(context)
    for (const id of ['ada', 'a/b%#ü', longId, 'fastify', 'ended', 'expired'])
      print(`session ${id.slice(0, 8)}`, await get(id))
    print('sessions', await length())
  },

  async extend(context) {
    const { compareAndSet, touch, destroy } = sessionsOf(context)
    await touch('ada', { cookie: { ...cookie, expires: new Date('2110-01-01') } })
    await compareAndSet('fastify', 'first', { ...ofFastify, cart: 2 })
    print('another generation', await compareAndSet('fastify', 'other', ofFastify).catch(({ code }) => code))
    await destroy('a/b%#ü')
  },
}
