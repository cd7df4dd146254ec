/**
 * One program that uses most of what a node offers; with an address as argument, most of what a server offers to a client.
 * What it prints is the same in every run.
 */
import {
  NitroError,
  connect,
  del,
  get,
  isNitroError,
  key,
  keys,
  openNode,
  plainSync,
  put,
  range,
  txn,
} from 'nitrostate'
import type { Client, Entry, Node, NodeOptions, Store } from 'nitrostate'

const options: NodeOptions = { name: 'all', listen: '127.0.0.1:0', tickMs: 50, timeoutMs: 20_000 }
const [given] = process.argv.slice(2)
const own: Node | undefined = given === undefined ? await openNode(options) : undefined
const address = own?.address ?? String(given)
const client: Client = await connect({ endpoints: [address], timeoutMs: 20_000 })
const node: Node | Client = own ?? client

async function refused(what: string, run: () => Promise<unknown>): Promise<void> {
  try {
    await run()
    console.log(what, 'was not refused')
  } catch (error) {
    if (!isNitroError(error)) throw error
    console.log(what, error instanceof NitroError, error.code, error.executed, error.retryable)
  }
}

async function useStore(name: string, store: Store): Promise<void> {
  const k = (rest: string): string => `${name}/${rest}`
  const first = await store.put(k('a'), 'one')
  const { previous } = await store.put(k('a'), JSON.stringify({ two: 2 }), { prev: true })
  const entry = (await store.get(k('a'))) as Entry
  console.log(name, previous?.text(), entry.keyText(), entry.json<{ two: number }>().two, entry.version)
  console.log((await store.get(k('a'), { revision: first.revision }))?.text(), await store.get(k('nobody')))
  await Promise.all(['b', 'c', 'd', 'e'].map((rest) => store.put(k(rest), rest)))
  const page = await store.range({ prefix: k(''), limit: 2, reverse: true })
  console.log(
    page.entries.map((one) => one.text()),
    page.count,
    page.more,
  )
  const all: string[] = []
  for await (const one of store.entries({ start: k('b'), end: k('e'), consistency: 'committed' })) all.push(one.text())
  console.log(all, (await store.range({ prefix: k(''), countOnly: true })).count)
  console.log((await store.putIfAbsent(k('b'), 'x')).succeeded, (await store.putIfRevision(k('new'), 'x', 0)).succeeded)
  const { entry: updated, attempts } = await store.update(k('n'), (old) => String(Number(old?.text() ?? 0) + 1))
  console.log(updated?.text(), attempts, (await store.delete(k('b'), { prev: true })).previous?.length)
  console.log(
    (await store.deleteRange({ start: k('c'), end: k('e') })).deleted,
    (await store.history(k('a'))).versions.length,
  )

  const done = await store
    .txn()
    .if(key(k('a')).version.eq(2), keys({ prefix: k('zz') }).missing())
    .then(put(k('t'), 'yes', { prev: true }), get(k('t')), range({ prefix: k('') }), txn().then(del(k('e'))))
    .else(get(k('a')))
    .commit()
  console.log(done.succeeded, done.results.length)

  const seen: string[] = []
  for await (const { events } of store.watch({ prefix: k(''), fromRevision: first.revision, prev: true })) {
    for (const { type, key: bytes } of events) seen.push(`${type} ${new TextDecoder().decode(bytes)}`)
    if (seen.length >= 8) break
  }
  console.log(seen.slice(0, 8))
}

await useStore('node', node.store)
await useStore('client', client.store)

const lease = await node.leases.grant({ ttl: 60_000 })
await node.store.put('leased', 'x', { lease: lease.id })
console.log(await node.leases.keepAlive(lease.id), (await node.leases.revoke(lease.id)).deleted)
const session = await client.session({ ttl: 10_000 })
console.log(typeof session.lease, session.signal.aborted)

const lock = await client.sync.lock('one', { ttl: 10_000, label: 'me' })
console.log(lock.state, (await client.store.txn().if(lock.guard()).then(put('guarded', '1')).commit()).succeeded)
console.log(await node.sync.tryLock('one'), (await node.sync.inspect('one')).holders.length)
await lock.unlock()
console.log(lock.state, await node.sync.withLock('one', ({ signal }) => signal.aborted))
const leader = await node.sync.leader('chief', { value: 'first' })
for await (const view of client.sync.observe('chief')) {
  console.log(view?.text())
  break
}
await leader.resign()
const permit = await node.sync.semaphore('few', { permits: 2 })
await permit.unlock()
const latch = node.sync.latch('start', { count: 2 })
console.log(await latch.countDown(), await latch.left())
const plain = plainSync({ cluster: node.sync })
const token = await plain.lock('plain')
await plain.unlock('plain', { token })

await refused('an empty key', () => node.store.put('', 'x'))
await refused('the future', () => client.store.get('a', { revision: 1_000_000 }))
await refused('a lease that is not there', () => client.store.put('a', 'x', { lease: 4711 }))
await refused('a wrong option', () => openNode({ dataDirr: 'x' } as NodeOptions))

await node.auth.userAdd('root', { password: 'secret' })
await node.auth.roleAdd('reader')
await node.auth.roleGrantPermission('reader', { access: 'read', key: 'node/', rangeEnd: 'node0' })
await node.auth.userAdd('ann', { password: 'secret' })
await node.auth.userGrantRole('ann', 'reader')
console.log(await node.auth.userList(), (await node.auth.roleGet('reader')).permissions.length)
await node.auth.userGrantRole('root', 'root')
await node.auth.enable()
const ann = await connect({ endpoints: [address], user: 'ann', password: 'secret' })
console.log((await ann.store.get('node/a'))?.version)
await refused('a write of a reader', () => ann.store.put('node/a', 'x'))
const root = await connect({ endpoints: [address], user: 'root', password: 'secret' })
await root.auth.disable()
await root.close()

const status = await client.admin.status()
console.log(status.role, status.ready, (await client.admin.members()).length)
let bytes = 0
for await (const piece of client.admin.snapshot()) bytes += piece.length
console.log(bytes > 1000)
await session.close()
await ann.close()
await client.close()
await own?.close()
