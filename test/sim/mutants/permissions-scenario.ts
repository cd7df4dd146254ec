/**
 * The scenario that catches mutants of authorization. Users write while leaders crash, and each response is compared
 * with the user's roles.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'

const rounds = 6
const everything = { key: '\0', rangeEnd: '\0' } as const

/** What each user may write: all keys of users, all of the product, or those of one application. */
const granted = {
  everything: { permission: everything, writes: ['app/x', 'other'] },
  product: { permission: { key: '\0n', rangeEnd: '\0o' }, writes: ['\0nshop/x'] },
  app: { permission: { key: 'app/', rangeEnd: 'app0' }, writes: ['app/x'] },
} as const
const keys = ['app/x', 'other', '\0nshop/x']

/** The violations of one run. */
export async function usersUnderFaults(seed: number): Promise<readonly string[]> {
  const world = cluster(3, { seed })
  const random = world.random.split('users')
  world.startAll()
  const { auth } = await world.answer(world.client('setup').connect())
  await world.answer(auth.userAdd('root', { password: 'secret' }))
  await world.answer(auth.userGrantRole('root', 'root'))
  for (const [name, { permission }] of Object.entries(granted)) {
    await world.answer(auth.roleAdd(name))
    await world.answer(auth.roleGrantPermission(name, { access: 'readwrite', ...permission }))
    await world.answer(auth.userAdd(name, { password: name }))
    await world.answer(auth.userGrantRole(name, name))
  }
  await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)
  await world.answer(auth.enable())
  const clients = new Map<string, Client>()
  for (const name of Object.keys(granted))
    clients.set(name, await world.answer(world.client(name).connect({ user: name, password: name })))

  const report = world.checkers.reportOf('permissions hold')
  for (let round = 0; round < rounds; round++) {
    const leader = world.names.find((name) => world.node(name)?.status().role === 'leader')
    if (leader !== undefined && random.chance(0.5)) world.crash(leader)
    for (const [name, { writes }] of Object.entries(granted)) {
      for (const key of keys) {
        const code = await world.answer(outcomeOf(clients.get(name)?.store.put(key, `${round}`)))
        const allowed = (writes as readonly string[]).includes(key)
        if (code === (allowed ? 'PermissionDenied' : 'ok')) report(`${name} writes ${JSON.stringify(key)}: ${code}`)
      }
    }
    for (const name of world.names) if (!world.isRunning(name)) world.start(name)
  }
  return world.violations.found
}

async function outcomeOf(work: Promise<unknown> | undefined): Promise<string> {
  try {
    await work
    return 'ok'
  } catch (error) {
    return isNitroError(error) ? error.code : String(error)
  }
}
