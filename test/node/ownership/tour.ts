/** A call of every method of a node or client, with bytes wherever it takes them. */
import { z } from 'zod'
import { encodeValue, utf8 as b } from '../../../base/index.ts'
import { del, get, key, put, range, txn } from '../../../src/store/index.ts'
import { nodeSignatures } from '../../../src/disk/index.ts'
import { counterModule } from '../../support/wasm.ts'
import { methodSamples } from '../calls/samples.ts'
import type { Application } from './application.ts'

const long = () => new Uint8Array(20_000).fill(7)

async function keys({ use, take, refused, drop }: Application, host) {
  const store = use('Store', host.store)
  await Promise.all([store.put(b('k/1'), long()), store.put(b('k/2'), long()), store.put(b('k/empty'), b(''))])
  await Promise.all(['k/1', 'k/2', 'k/empty'].map((name) => store.get(b(name))))
  await Promise.all(['k/1', 'k/2'].map((name) => store.put(b(name), b(name), { prev: true, ttlMs: 900_000 })))
  const { entry } = await store.putIfAbsent(b('k/1'), b('absent'))
  await store.putIfRevision(b('k/1'), b('revised'), entry.modRevision)
  await store.update(b('k/1'), (before) => {
    const next = Uint8Array.of(...take('before', before).value, 1)
    queueMicrotask(() => drop(next))
    return next
  })
  await store.add(b('k/count'), 2, { ttlMs: 900_000 })
  await store.expire(b('k/count'), 900_000)
  await store.timeToLive(b('k/none'))
  await refused(store.add(b('k/1'), 1))
  await store.range({ prefix: b('k/') })
  const entries = []
  for await (const one of store.entries({ start: b('k/'), end: b('l') })) entries.push(one)
  take('entries', entries)
  await store.history(b('k/1'))
  await store.delete(b('k/2'), { prev: true })
  await store.deleteRange({ prefix: b('k/c') }, { prev: true })
  await store.deleteRange({ prefix: b('k/e') }, { atomic: false })
  await store.compact(entry.modRevision)
}

async function transactions({ use, drop }: Application, host) {
  const ops = use('', { put, get, del, range, key })
  const tests = () => use('KeyTest', ops.key(b('k/1')))
  const value = () => use('ValueTest', tests().value)
  const version = () => use('NumberTest', tests().version)
  const holding = [tests().exists(), value().ne(b('')), value().gt(b('a')), version().ne(0), version().gt(0)]
  const failing = [tests().missing(), value().eq(b('')), value().lt(b('a')), version().eq(0), version().lt(1)]
  const writes = [ops.put(b('t/1'), b('1'), { ttlMs: 900_000 }), ops.del(b('k/1'), { prev: true })]
  const reads = [ops.get(b('t/1')), ops.range({ prefix: b('t/') })]
  const inner = txn()
    .if(...failing)
    .else(...reads)
  const whole = use('Store', host.store)
    .txn()
    .if(...holding)
    .then(...writes, inner)
  const committed = use('StoreTxn', whole).commit({ timeoutMs: 9_000 })
  drop([holding, failing, writes, reads])
  await committed
}

async function channels({ use, take }: Application, host) {
  const heard = [1, 2].map(() => {
    let handler
    const message = new Promise((resolve) => (handler = resolve))
    return { message, subscription: use('Channels', host.channels).subscribe(b('c'), handler, { onGap() {} }) }
  })
  const subscriptions = await Promise.all(heard.map(({ subscription }) => subscription))
  await use('Channels', host.channels).publish(b('c'), b('{"a":[1]}'))
  for (const message of await Promise.all(heard.map((one) => one.message))) {
    use('ChannelMessage', message).text()
    use('ChannelMessage', message).json()
    take('value', message.value)
  }
  for (const subscription of subscriptions) subscription.close()
}

async function watches({ use, take, items }: Application, host) {
  const store = use('Store', host.store)
  await store.put('w/1', 'first')
  const watching = [1, 2].map(() => store.watch({ prefix: b('w/'), prev: true }))
  const following = store.follow({ prefix: b('w/') }, { prev: true })
  take('state', await following.next())
  const [revision] = await Promise.all(watching.map(({ opened }) => opened))
  const filters = { puts: true, deletes: true, emits: true, previous: true, creditBytes: 1 << 20, progressMs: 0 }
  const request = { range: { start: b('w/'), end: b('w0') }, fromRevision: revision + 1, ...filters }
  let handle
  const delivery = new Promise((delivered) => {
    handle = use('Engine', host.engine).watch(request, { delivered, opened() {}, progress() {}, ended() {} })
  })
  await store.get('w/1')
  await host.store.txn().then(put('w/1', 'second'), put('w/2', '')).commit()
  use('WatchDelivery', await delivery).revisions()
  handle.close()
  for (const watch of [...watching, following]) await items(watch, 1)
}

async function collections({ use, take, items }: Application, host) {
  const schema = z.object({ tags: z.any().refine(async () => true) })
  for (const options of [{}, { schema }]) {
    const users = use('Collection', use('Store', host.store).collection('u/', options))
    const mirror = use('Mirror Subscribable', await users.mirror({ staleAfterMs: 60_000 }))
    const watch = users.watch({ prefix: 'a' })
    await watch.opened
    await users.put('ada', { tags: ['a'] }, { ttlMs: 900_000 })
    await items(watch, 1)
    await users.putIfAbsent('ada', { tags: [] })
    await users.update('ada', (user) => ({ tags: [...take('user', user).tags, 'b'] }))
    const op = use('CollectionOps', users.op)
    const ops = [await op.putAsync('bob', { tags: ['c'] }, { lease: 0 }), op.getAsync('bob'), op.delete('nobody')]
    if (!options.schema) ops.push(op.put('eve', { tags: ['d'] }), op.get('eve'))
    const { revision } = take(
      'txn',
      await host.store
        .txn()
        .if(users.key('ada').exists())
        .then(...ops)
        .commit(),
    )
    await mirror.reach(revision)
    take('values', [...mirror.snapshot().values])
    mirror.get('ada')
    mirror.close()
    await users.get('ada')
    await items(users.list({ prefix: 'b' }))
    await users.delete('ada')
  }
}

async function leases({ use }: Application, host) {
  const api = use('Leases', host.leases)
  const { id } = await api.grant({ id: 5_000, ttlMs: 900_000 })
  await use('Store', host.store).put(b('leased'), b('1'), { lease: id })
  await api.keepAlive(id)
  await api.timeToLive(id, { keys: true })
  await api.list()
  await api.revoke(id)
  const session = await use('Node NodeFor Client', host).session({ ttlMs: 60_000 })
  await use('Session', session).close({ timeoutMs: 9_000 })
}

async function streams({ use, items, refused }: Application, host) {
  const api = use('EventStreams', host.streams)
  const event = (id) => ({ value: b('event'), key: b('key'), id: b(id) })
  await api.append('a/s', [event('1'), { value: b('') }], { streamSettings: { partitions: 1 } })
  await api.set('a/s', { retainMs: 900_000 })
  await api.begin('a/s', 'g', 1)
  const ops = [api.appended('a/s', [event('2')]), api.moved('a/s', 'g', [{ partition: 0, next: 2 }])]
  await use('StoreTxn', host.store.txn().then(...ops)).commit()
  const { events } = await api.read('a/s', { from: 1, partitions: [0] })
  await api.bury('a/s', 'g', events[1], { attempts: 1, reason: 'empty' })
  await api.move('a/s', 'g', [{ partition: 0, next: 4 }])
  await api.rewind('a/s', 'g', 1)
  await refused(api.rewind('a/s', 'nobody', 1))
  await api.retainBacklog('a/s', 'g', true)
  await api.protect('a/s', 'g', false)
  await api.retryLetter('a/s', 'g', 1)
  await api.discardLetter('a/s', 'g', 1)
  await api.waitingKeys('a/s', 'g', 0)
  await api.status('a/s')
  await items(api.list())
  await api.remove('a/s', { group: 'g' })
  await api.read('a/s', { from: 1 })
}

async function sync({ use, take, items }: Application, host) {
  const api = use('Sync', host.sync)
  const named = (options = {}) => ({ namespace: b('shop'), ...options })
  const hold = async (held) => {
    take('name', held.name)
    await use('StoreTxn', host.store.txn().if(use('Hold OnceRun OwnedItem', held).guard())).commit()
  }
  for (const method of ['lock', 'tryLock', 'readLock', 'writeLock', 'semaphore']) {
    const lock = await api[method](b('l'), named({ permits: 2 }))
    await hold(lock)
    await use('Lock', lock).unlock()
  }
  await api.withLock(b('l'), hold, named())
  const leader = use('Leader', await api.leader(b('e'), named({ value: b('first') })))
  await hold(leader)
  await leader.proclaim(b('second'))
  await items(api.observe(b('e'), named()), 1)
  await api.inspect(b('e'), named({ kind: 'leader' }))
  await api.list(named({ prefix: b('e') }))
  await leader.resign()
  const together = await api.enter(b('t'), named({ count: 1 }))
  await hold(together)
  await use('Together', together).leave()
  const barrier = use('Barrier', api.barrier(b('b'), named()))
  for (const method of ['pass', 'raise', 'isRaised', 'lift', 'raise']) await barrier[method]()
  const latch = use('Latch', api.latch(b('c'), named({ count: 1 })))
  for (const method of ['countDown', 'wait', 'reset', 'left']) await latch[method]()
  await api.barriers(named())
  let job, assignment
  await new Promise((ran) => (job = api.once(named({ name: b('j'), everyMs: 1_000 }), (run) => hold(run).then(ran))))
  await job.stop()
  await api.jobs(named())
  await api.removeJob(b('j'), named())
  await new Promise((ran) => {
    assignment = api.assign(named({ group: b('g'), items: ['1'] }), (item) => hold(item).then(ran))
  })
  take('owned', assignment.owned)
  await api.list(named())
  await assignment.leave()
}

async function documents({ use, take, items, refused }: Application, host) {
  const store = use('DocumentStore Store', host.store)
  const doc = use('LiveDocument Subscribable', await store.doc(b('d/1'), { lease: 0 }))
  doc.on('change', (change) => take('change', change))
  const value = () => ({ bytes: b('bytes'), list: [1] })
  const edit = (one) => {
    use('', one.map('m')).set('k', value())
    use('', one.register('r')).set(value())
    use('', one.multiValue('v')).set(value())
    use('', one.list('l')).insert(0, [value()])
    use('', one.movableList('o')).insert(0, [value()])
  }
  const { revision } = await use('Receipt', doc.change(edit)).anchored()
  await doc.reach(revision)
  doc.snapshot()
  for (const values of [doc, doc, use('DocumentReading', await doc.read())]) {
    take('values', [values.map('m').get('k'), values.register('r').get(), values.multiValue('v').values()])
    take('items', [values.list('l').get(0), values.movableList('o').get(0)])
    values.value()
  }
  doc.value()
  await doc.exclusive((one) => one.register('copy').set(one.map('m').get('k')))
  take('committed', (await doc.read()).value())
  const presence = use('Presence', await store.presence(b('d/1')))
  use('Presence', doc.presence).set(value())
  await new Promise((shown) => presence.watch((change) => shown(take('shown', change.value))))
  for (const method of ['others', 'snapshot', 'others']) take(method, [...presence[method]().values()])
  presence.close()
  await doc.close()
  await items(store.docs({ prefix: b('d/') }))
  await store.forgetDoc(b('d/1'))
  await store.deleteDoc(b('d/1'))
  await refused((async () => store.keepDocs({ prefix: b('d/') }))())
  const log = use('UpdateLog', await store.updates(b('yjs')))
  await log.fold(await log.append(b('update')), b('base'))
  await log.append(b('next'))
  const stop = new AbortController()
  await log
    .follow((updates) => stop.abort(take('followed', updates)), Object.freeze({ signal: stop.signal }))
    .catch(() => {})
  await log.read()
}

async function programs({ use, refused }: Application, host) {
  const api = use('Programs', host.programs)
  await api.call('vault', 'swap', { secret: b('first') })
  await use('vault', host.programs.vault).swap({ secret: b('second') })
  await refused(api.call('vault', 'refuse', { secret: b('detail') }))
  await api.query('vault', 'read', null)
  const engine = use('Engine', host.engine)
  await engine.command('vault', 'swap', encodeValue({ secret: long() }))
  await engine.query('vault', 'read', encodeValue(null))
}

async function modules({ use }: Application, host) {
  const admin = use('Deployments', host.admin)
  const module = (step) => new Uint8Array(counterModule(step))
  await admin.checkProgram('counter', module(1))
  // The second must wait for the first, and is sent again.
  await Promise.all([1, 2].map((step) => admin.deployProgram('counter', module(step))))
  await admin.rollbackProgram('counter')
  await admin.listPrograms()
  await admin.removeProgram('counter')
}

async function draws({ use }: Application, host) {
  const api = use('Draws', host.draws)
  for (let round = 0; round < 2; round++) await api.draw(b('lottery'))
  await api.key()
}

async function settings({ use, refused }: Application, host) {
  const admin = use('SettingsAdmin', host.admin)
  await admin.configure({ quotaKeys: 100_000 })
  for (const method of ['settings', 'usage', 'fuel']) await admin[method]()
  await refused(admin.setFuel(b('unsigned')))
}

/** Some samples are refused, such as those about a member `b`. */
async function controlCalls({ use, take, items }: Application, host, skipped: string[]) {
  const interfaces = { admin: 'Admin', auth: 'Auth UserManagement', trust: 'Trust' }
  const samples = {
    ...methodSamples,
    addMember: ['n1', 'b:1'],
    'auth.roleGrantPermission': ['team', { access: 'read', key: b('a'), rangeEnd: b('b') }],
    'auth.allows': ['ada', 'read', b('a')],
    'auth.roleRevokePermission': ['team', b('a'), b('b')],
  }
  for (const [name, args] of [['card', []] as const, ...Object.entries(samples)]) {
    const [method, group = 'admin'] = name.split('.').toReversed()
    if (host[group] === undefined || skipped.includes(name)) continue
    const result = use(interfaces[group], host[group])[method](...structuredClone(args))
    await (name === 'snapshot' ? items(result) : result).catch(({ code, details }) => take(name, { code, details }))
  }
}

/** The methods that only a node has. They leave authentication enabled. */
export async function logins({ use }: Application, host) {
  const [node, auth, devices] = [use('Node', host), use('NodeAuth', host.auth), use('Devices', host.auth.devices)]
  await auth.userAdd('root', { password: 'secret' })
  await auth.userGrantRole('root', 'root')
  const { invite } = await host.trust.invite({ user: 'root' })
  await auth.enable()
  await node.ready()
  const { token } = await auth.authenticate('root', 'secret')
  for (const method of ['principalOf', 'keeperOf', 'prolong']) auth.requireRoot(await auth[method](token))
  auth.callerOf({})
  await node.as(await auth.principalOf(token)).store.put('by', 'root')
  await node.act({ user: 'root', by: 'token', address: '' }, { act: 'export', object: 'all' }, async () => {})
  const pair = nodeSignatures.pair(new Uint8Array(32))
  const { device } = await devices.add(invite, new Uint8Array(pair.publicKey))
  const challenge = devices.challenge(device)
  await devices.login(device, challenge, new Uint8Array(pair.sign(b(challenge))))
  for (let round = 0; round < 2; round++) {
    auth.loginKeys()
    await auth.namespaceKey('shop')
    node.status()
    node.position()
  }
}

export const tour = {
  keys,
  transactions,
  channels,
  watches,
  collections,
  leases,
  streams,
  sync,
  documents,
  programs,
  modules,
  draws,
  settings,
  controlCalls,
}
