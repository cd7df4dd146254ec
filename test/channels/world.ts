/** Virtual clusters and recording subscribers for the tests of channels. */
import { capabilities } from '../../base/index.ts'
import { Handshakes } from '../../src/replica/members/handshakes.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

export async function started(size = 3, options = {}) {
  const lines: string[] = []
  const world = cluster(size, { seed: 1, log: (line) => void lines.push(line), ...options })
  world.startAll()
  if (!(await world.until(() => world.converged(), 20_000))) throw new Error('the cluster has not formed')
  await world.run(1_000)
  return Object.assign(world, { lines })
}

/** Subscribes, and records the text of each message, and `gap` for each gap. */
export async function listen(world, host, name = 'c') {
  const seen: string[] = []
  const onGap = () => void seen.push('gap')
  const subscription = await world.answer(host.channels.subscribe(name, (one) => seen.push(one.text()), { onGap }))
  subscriptions.set(seen, subscription)
  return seen
}

const subscriptions = new WeakMap()
export const subscriptionOf = (seen) => subscriptions.get(seen)

export const numbers = (count: number) => Array.from({ length: count }, (_, at) => String(at))

/** Connects a client that stays with one node, for as long as that node is reachable. */
export async function clientAt(world, node: string, name = 'client', login?) {
  const process = world.client(name, [], false)
  const others = world.names.filter((one) => one !== node)
  world.partition(name, others)
  const client = await world.answer(process.connect(login))
  world.heal(name, others)
  return client
}

/** The members in this set do not announce that they read packs, until the result is disposed. */
export function withoutPacks(names: ReadonlySet<string>): Disposable {
  const { prototype } = Handshakes
  const real = Reflect.get(prototype, 'capabilities')
  prototype.capabilities = function () {
    const isOlder = names.has(this.options.identity().name)
    return real.call(this).filter((one) => one !== capabilities.packedMessages || !isOlder)
  }
  return { [Symbol.dispose]: () => void (prototype.capabilities = real) }
}

/** Records what a node counts. */
export function countsOf(node) {
  const counts = {}
  const add = (name, value = 1) => void (counts[name] = (counts[name] ?? 0) + value)
  node.replica.ports.metrics = { add, set: (name, value) => void (counts[name] = value), observe: () => undefined }
  return counts
}

/** Enables authentication. The user `ada` may read and write the keys from `a` to `b`, and only read `r`. */
export async function withUser(world) {
  const { auth } = world.node(world.leader())
  const setUp = async () => {
    await auth.userAdd('root', { password: 'root' })
    await auth.userGrantRole('root', 'root')
    await auth.userAdd('ada', { password: 'secret' })
    await auth.roleAdd('chat')
    await auth.roleGrantPermission('chat', { access: 'readwrite', key: 'a', rangeEnd: 'b' })
    await auth.roleGrantPermission('chat', { access: 'read', key: 'r' })
    await auth.userGrantRole('ada', 'chat')
    await auth.enable()
  }
  await world.answer(setUp())
  await world.until(() => world.converged(), 5_000)
  return { user: 'ada', password: 'secret' }
}
