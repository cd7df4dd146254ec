/** A call of every public function that takes options, by the name that `surface.ts` gives it. */
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { ClusterAdapterWithHeartbeat } from 'socket.io-adapter'
import { vi } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { Machine } from '../../execution/index.ts'
import * as net from '../../net/node.ts'
import * as nitro from '../../src/index.ts'
import { prometheusMetrics } from '../../src/monitoring/index.ts'
import { NitroStateModule } from '../../src/nestjs/index.ts'
import { startNode } from '../../src/next/public.ts'
import { defineGossip, openMesh } from '../../src/platform/mesh/index.ts'
import { testDiscovery } from '../../src/platform/service/conformance/index.ts'
import * as service from '../../src/platform/service/index.ts'
import { verifyReceipt } from '../../src/proofs/verify-receipt.ts'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import * as stores from '../../src/integrations/index.ts'
import * as testing from '../../src/testing/index.ts'
import type { StreamFixture } from '../service/streams/fixture.ts'

export type Calls = Record<string, (options: unknown) => unknown>

const nothing = () => undefined
const bytes = Uint8Array.of(1)

/** Calls of methods whose options come last, after these arguments. */
function methods(owner: string, target: object, leading: Record<string, unknown[]>): Calls {
  return Object.fromEntries(
    Object.entries(leading).map(([name, args]) => [
      owner === '' ? name : `${owner}.${name}`,
      (options) => target[name](...args, options),
    ]),
  )
}

/** Adds the options that a call needs, unless the test passes something that is no plain object. */
function needing(required: object, call: (options) => unknown): Calls[string] {
  return (options) => call(options.constructor === Object ? { ...required, ...options } : options)
}

/** The calls that both a node and a client offer. */
export async function engineCalls(host: nitro.Node | nitro.Client, name: string): Promise<Calls> {
  return { ...(await storeCalls(host, name)), ...(await syncCalls(host.sync, name)), ...operatorCalls(host) }
}

async function storeCalls(
  { store, channels, streams, leases, session, draws, programs, engine },
  name: string,
): Promise<Calls> {
  const doc = await store.doc(name)
  const receipt = doc.change((one) => one.counter('c').add(1))
  const group = ['a/s', 'g']
  const collection = store.collection('c/')
  return {
    ...methods('', { prometheusMetrics }, { prometheusMetrics: [] }),
    ...methods('', { bullmqBackend }, { bullmqBackend: [new Promise(() => {})] }),
    ...methods('', stores, {
      sessionStore: [store],
      keyvStore: [store],
      rateLimitStore: [store],
      throttlerStorage: [store],
      fastifyRateLimitStore: [store],
    }),
    flexibleRateLimiter: needing({ base: RateLimiterRedis }, (options) => stores.flexibleRateLimiter(store, options)),
    socketIoAdapter: needing({ base: ClusterAdapterWithHeartbeat }, (options) =>
      stores.socketIoAdapter({ channels }, options),
    ),
    ...methods('Collection', collection, {
      get: ['k'],
      put: ['k', 1],
      putIfAbsent: ['k', 1],
      update: ['k', nothing],
      delete: ['k'],
      list: [],
      watch: [],
      mirror: [],
    }),
    ...methods('CollectionOps', collection.op, { put: ['k', 1], putAsync: ['k', 1] }),
    ...methods('Mirror', await collection.mirror(), { reach: [1] }),
    ...methods('Store', store, {
      put: ['k', 'v'],
      get: ['k'],
      delete: ['k'],
      deleteRange: [],
      range: [],
      entries: [],
      history: ['k'],
      compact: [1],
      add: ['counter', 1],
      expire: ['k', 60_000],
      timeToLive: ['k'],
      putIfAbsent: ['k', 'v'],
      putIfRevision: ['k', 'v', 1],
      update: ['k', nothing],
      watch: [],
      follow: [],
      collection: ['c/'],
    }),
    ...methods('StoreTxn', store.txn(), { commit: [] }),
    ...methods('DocumentStore', store, { doc: ['d'], docs: [], deleteDoc: ['d'], forgetDoc: ['d'], keepDocs: [] }),
    ...methods('LiveDocument', doc, { exclusive: [nothing], reach: [1], read: [] }),
    ...methods('Receipt', receipt, { anchored: [] }),
    ...methods('UpdateLog', await store.updates('u'), {
      read: [],
      append: [bytes],
      fold: [{ createRevision: 1, revision: 1 }, bytes],
      follow: [nothing],
    }),
    ...methods('Leases', leases, { grant: [], keepAlive: [1], revoke: [1], timeToLive: [1], list: [] }),
    ...methods('Session', await session(), { close: [] }),
    OpenSession: session,
    ...methods('Channels', channels, { publish: ['c', 'v'], subscribe: ['c', nothing] }),
    ...methods('EventStreams', streams, {
      append: ['a/s', [{ value: 'v' }]],
      read: ['a/s'],
      begin: [...group, 1],
      move: [...group, []],
      moved: [...group, []],
      bury: [...group, { value: bytes }, { attempts: 1, reason: '' }],
      remove: ['a/s'],
      rewind: [...group, 1],
      retainBacklog: [...group, true],
      protect: [...group, true],
      retryLetter: [...group, 1],
      discardLetter: [...group, 1],
      waitingKeys: [...group, 0],
      status: ['a/s'],
      list: [],
    }),
    'EventStreams.set': (options) => streams.set('a/s', options, options),
    ...methods('Draws', draws, { draw: ['d'], key: [] }),
    ...methods('Programs', programs, { call: ['p', 'm', null], query: ['p', 'm', null] }),
    ...methods('Engine', engine, { command: ['kv', 'put', bytes], query: ['kv', 'get', bytes] }),
  }
}

async function syncCalls(sync: nitro.Sync, name: string): Promise<Calls> {
  return {
    ...methods('Sync', sync, {
      lock: ['l'],
      tryLock: ['l'],
      withLock: ['l', nothing],
      readLock: ['l'],
      writeLock: ['l'],
      leader: ['l'],
      observe: ['l'],
      semaphore: ['l'],
      barrier: ['l'],
      barriers: [],
      enter: ['l'],
      latch: ['l'],
      inspect: ['l'],
      jobs: [],
      removeJob: ['l'],
      list: [],
    }),
    'Sync.once': (options) => sync.once(options, nothing),
    'Sync.assign': (options) => sync.assign(options, nothing),
    ...methods('Lock', await sync.lock(name), { unlock: [] }),
    ...methods('Leader', await sync.leader(name), { proclaim: ['v'], resign: [] }),
    ...methods('Barrier', sync.barrier(name), { raise: [], lift: [], isRaised: [], pass: [] }),
    ...methods('Latch', sync.latch(name, { count: 1 }), { countDown: [], left: [], wait: [], reset: [] }),
    ...methods('Together', await sync.enter(name, { count: 1 }), { leave: [] }),
    ...methods('PlainSync', nitro.plainSync({ cluster: sync }), { lock: ['l'], leader: ['l'], unlock: ['l'] }),
  }
}

function operatorCalls({ admin, auth, trust }): Calls {
  const member = ['n9', 'n9:1']
  return {
    ...methods('Admin', admin, {
      status: [],
      members: [],
      card: [],
      changeMembers: [bytes],
      addMember: member,
      promoteMember: ['n9'],
      updateMember: member,
      removeMember: ['n9'],
      replaceMember: member,
      transferLeadership: ['n9'],
      newDrawKey: [],
      chooseState: ['n9'],
      skipCall: [1, 0],
      finishUpgrade: [],
      clearAlarm: [],
      hash: [],
      watches: [],
      snapshot: [],
    }),
    ...methods('Deployments', admin, {
      deployProgram: ['p', bytes],
      checkProgram: ['p', bytes],
      rollbackProgram: ['p'],
      removeProgram: ['p'],
      listPrograms: [],
    }),
    ...methods('SettingsAdmin', admin, {
      settings: [],
      configure: [{}],
      usage: [],
      fuel: [],
      setFuel: [new Uint8Array()],
    }),
    ...methods('UserManagement', auth, {
      enable: [],
      disable: [],
      status: [],
      userAdd: ['u'],
      userDelete: ['u'],
      userChangePassword: ['u', 'p'],
      userGrantRole: ['u', 'r'],
      userRevokeRole: ['u', 'r'],
      userGet: ['u'],
      userList: [],
      roleAdd: ['r'],
      roleDelete: ['r'],
      roleGet: ['r'],
      roleList: [],
      roleGrantPermission: ['r', { access: 'read', key: 'k' }],
      roleRevokePermission: ['r', 'k', ''],
    }),
    ...methods('Auth', auth, { who: ['t'], allows: ['u', 'read', 'k'], namespaceKey: ['n'] }),
    ...methods('Trust', trust, {
      status: [],
      invite: [],
      invites: [],
      revoke: [1],
      devices: ['root'],
      revokeDevice: ['root', '1'],
      replaceAuthority: [],
      require: [false],
    }),
    ...methods('', service, { allowCalls: [auth, 'r', 'a/s'], forbidCalls: [auth, 'r', 'a/s'] }),
  }
}

export function hostCalls(node: nitro.Node, client: nitro.Client, { world }: StreamFixture): Calls {
  const ports = { transport: world.network.transport('caller') }
  return {
    ...methods('', nitro, {
      put: ['k', 'v'],
      get: ['k'],
      del: ['k'],
      range: [],
      keys: [],
      plainSync: [],
      openNode: [],
      handleShutdown: [node],
      restoreSnapshot: [],
      saveSnapshot: [node, 'no-such-folder/backup.snap'],
      recoverCluster: [],
    }),
    startNode(options) {
      // In production a refusal ends the process.
      vi.stubEnv('__NEXT_DEV_SERVER', '1')
      return startNode({}, options).finally(() => vi.unstubAllEnvs())
    },
    connect: needing({ endpoints: ['nowhere:1'], ports }, nitro.connect),
    ...methods('Node', node, { ready: [], close: [], session: [], queue: ['q'] }),
    ...methods('NodeFor', node.as(nitro.anonymous), { session: [] }),
    ...methods('RecordedStore', testing.recordStore(world, 'c', client.store), {
      put: ['k', 'v'],
      get: ['k'],
      delete: ['k'],
    }),
    ...methods('Client', client, { session: [], queue: ['q'] }),
    ...methods('NodeAuth', node.auth, { authenticate: ['u', 'p'] }),
    ...methods('Devices', node.auth.devices, { add: ['i', bytes], login: ['d', 'c', bytes] }),
  }
}

export function serviceCalls(app: service.App): Calls {
  const stream = app.stream('s')
  return {
    ...methods('', service, { createApp: [], topic: ['t'], dns: [{}], mdns: [], answerHttp: [app] }),
    ...methods('', service, { protobuf: ['message M {} service S { rpc R (M) returns (M); }'] }),
    testDiscovery: (options) => testDiscovery(nothing, nothing, options),
    ...methods('App', app, {
      subscribe: ['t', nothing],
      call: ['s', 'e', 1],
      callMany: ['s', 'e', 1],
      client: [service.service('s', {})],
      broadcast: ['t', 1],
      run: [],
      config: [],
      records: ['r'],
      stream: ['s'],
      queue: ['q'],
    }),
    ...methods('Queue', app.queue('q'), {
      add: [1],
      addMany: [[]],
      added: [1],
      work: [nothing],
      pause: [],
      resume: [],
      get: ['i'],
      cancel: ['i'],
      status: [],
      jobs: ['failed'],
      retry: ['i'],
      retryAll: [],
      discard: ['i'],
      discardAll: [],
      remove: [],
    }),
    ...methods('Records', app.records('r'), { put: ['i', bytes], delete: ['i'], find: [] }),
    ...methods('Settings', app.settings(), { get: ['p'], set: ['p', 1], delete: ['p'], versions: [], rollback: [1] }),
    ...methods('Stream', stream, {
      append: [1],
      appended: [1],
      rewind: ['g', 1],
      retryDeadLetters: ['g', 1],
      discardDeadLetters: ['g', 1],
      status: [],
    }),
    'Stream.read': needing({ from: 1 }, (options) => stream.read(options)),
    'Stream.consume': needing({ from: 1 }, (options) => stream.consume('g', nothing, options)),
  }
}

/** Meshes, the simulator, and the layers below the engine. */
export async function libraryCalls(): Promise<Calls> {
  let context
  const protocol = defineGossip({
    name: 'p',
    version: 1,
    start: nothing,
    message: nothing,
    opened: (given) => (context = given),
  })
  const virtual = testing.virtualMesh()
  const mesh = await virtual.open('a', { protocols: [protocol] })
  await virtual.run(10)
  const doc = new Doc({ replica: 1 })
  return {
    openMesh,
    verifyReceipt: needing({ clusterId: '00'.repeat(32) }, (options) => verifyReceipt(bytes, options)),
    ...methods('NitroStateModule', NitroStateModule, { forRoot: [], forRootAsync: [] }),
    ...methods('Mesh', mesh, { joined: [] }),
    ...methods('GossipContext', context, { tell: [1] }),
    ...methods('VirtualMesh', virtual, { open: ['b'] }),
    ...methods('', testing, { cluster: [1], virtualMesh: [] }),
    Cluster: (options) => new testing.Cluster(1, options),
    Doc: needing({ replica: 1 }, (options) => new Doc(options)),
    'Doc.decode': needing({ replica: 1 }, (options) => Doc.decode(doc.encode(), options)),
    ...methods('DocText', doc.text('t'), { mark: [0, 1, 'bold', true] }),
    Machine: (options) => new Machine(options),
    ...methods('', net, { webTransport: [], wsTransport: [] }),
    ...methods('Transport', net.wsTransport({}), { dial: [''], listen: ['', nothing] }),
  }
}
