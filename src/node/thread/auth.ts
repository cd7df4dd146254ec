/** The `auth` interfaces of a node in a worker thread. */
import { NitroError } from '../../../base/index.ts'
import { anonymous } from '../../../execution/index.ts'
import type { Auth, Devices, NodeAuth, Principal } from '../../api/index.ts'
import { certificateOf, methodNameOf, rightsCalls, userCalls } from '../../wire/index.ts'
import type { MethodClient } from './method-client.ts'

const authMethods = Object.keys({ ...userCalls, ...rightsCalls }).map(methodNameOf)
const principalsMax = 10_000

export function authOver(client: MethodClient): Auth {
  return {
    ...client.methods<Auth>(['auth'], authMethods),
    async who(shown, options) {
      const isSocket = typeof shown === 'object' && shown !== null && 'getPeerX509Certificate' in shown
      return client.call(['auth', 'who'], [isSocket ? certificateOf(shown) : shown, options])
    },
  }
}

export function nodeAuthOver(client: MethodClient): NodeAuth {
  const principals = new Map<string, Principal>()
  // Callers rely on getting the same object until the principal changes.
  const interned = (copy: Principal): Principal => {
    const key = `${copy.login} ${copy.user}`
    const known = copy.user === '' ? anonymous : principals.get(key)
    if (known?.user === copy.user && known.authRevision === copy.authRevision) return known
    if (principals.size >= principalsMax) principals.clear()
    principals.set(key, copy)
    return copy
  }
  return {
    ...authOver(client),
    authenticate: (...args) => client.call(['auth', 'authenticate'], args),
    principalOf: async (token) => interned(await client.call(['auth', 'principalOf'], [token])),
    prolong: async (token) => interned(await client.call(['auth', 'prolong'], [token])),
    keeperOf: async (token, connection) =>
      token || connection === undefined
        ? interned(await client.call(['auth', 'keeperOf'], [token]))
        : noSockets('keeperOf'),
    loginKeys: () => client.callBlocking(['auth', 'loginKeys'], []),
    requireRoot: (principal) => client.callBlocking(['auth', 'requireRoot'], [principal]),
    devices: {
      ...client.methods<Pick<Devices, 'add' | 'login'>>(['auth', 'devices'], ['add', 'login']),
      challenge: (device) => client.callBlocking(['auth', 'devices', 'challenge'], [device]),
    },
    callerOf: () => noSockets('callerOf'),
  }
}

function noSockets(method: string): never {
  const message = `${method}: with thread, the node's sockets are on another thread; use auth.who for your own`
  throw new NitroError('InvalidArgument', message)
}
