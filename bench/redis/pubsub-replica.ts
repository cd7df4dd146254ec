/** One of the three processes of the comparison of publish and subscribe. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Session } from 'node:inspector/promises'
import type { AddressInfo } from 'node:net'
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises'
import { createAdapter } from '@socket.io/redis-adapter'
import { createClient } from 'redis'
import { Server } from 'socket.io'
import type { ServerOptions } from 'socket.io'
import { ClusterAdapterWithHeartbeat } from 'socket.io-adapter'
import { io as connectSocket } from 'socket.io-client'
import { openNode } from '../../src/index.ts'
import { socketIoAdapter } from '../../src/integrations/index.ts'
import { replicaCount } from './messages.ts'
import type { Exchange, Growth, Layer, Reply, Request, System } from './pubsub-messages.ts'

type Send = (channel: string, text: string) => unknown

interface Carrier extends Readonly<Record<Layer, Send>> {
  readonly subscribe: (name: string) => Promise<unknown>
  /** The memory of the system's own server. */
  readonly serverMemory: () => Promise<Growth>
  /** The processor time that this server has used. */
  readonly serverUs: () => Promise<number>
}

const batchLength = 100
const meanPauseMs = 10
const inspector = new Session()
/** The channels and rooms that every replica listens to. */
let names: readonly string[] = []
let carriers: Readonly<Record<System, Carrier>> | undefined
/** The current exchange. A message of another replica can arrive before this one has been asked to begin. */
let received = { count: 0, delaysMs: [] as number[], wanted: Infinity, done: (): void => undefined }
let gaps = 0

process.on('message', (request: Request) => void handle(request).then((reply) => process.send?.(reply)))
process.once('disconnect', () => process.exit())

async function handle(request: Request): Promise<Reply> {
  if (request.kind === 'open') {
    names = Array.from({ length: request.channels }, (_, at) => `room:${at}`)
    carriers = { NitroState: await openOurs(request.node), Redis: await openRedis(request.redisPort) }
    return { kind: 'open' }
  }
  if (carriers === undefined) throw new Error('the replica is not open')
  switch (request.kind) {
    case 'exchange':
      return exchange(carriers[request.system][request.layer], request)
    case 'subscribe':
      return subscribeMany(carriers[request.system], request.count)
    case 'usage': {
      const { user, system } = process.cpuUsage()
      return { kind: 'usage', ownUs: user + system, serverUs: await carriers[request.system].serverUs() }
    }
    case 'start-profile':
      inspector.connect()
      await inspector.post('Profiler.enable')
      await inspector.post('Profiler.start')
      return { kind: 'profiling' }
    case 'stop-profile': {
      const { profile } = await inspector.post('Profiler.stop')
      inspector.disconnect()
      return { kind: 'profiled', json: JSON.stringify(profile) }
    }
  }
}

async function openOurs(options: Extract<Request, { kind: 'open' }>['node']): Promise<Carrier> {
  const node = await openNode(options)
  await node.ready()
  // A lost message makes its exchange fail, so gaps are only counted.
  const quiet = { onGap: () => void gaps++ }
  const subscribe = (name: string) => node.channels.subscribe(name, (message) => receive(message.text()), quiet)
  await Promise.all(names.map(subscribe))
  return {
    subscribe,
    publish: (channel, text) => node.channels.publish(channel, text),
    'Socket.IO': await openSocketIo(socketIoAdapter(node, { base: ClusterAdapterWithHeartbeat, ...quiet })),
    serverMemory: async () => ({ heapBytes: 0, residentBytes: 0 }),
    serverUs: async () => 0,
  }
}

async function openRedis(port: number): Promise<Carrier> {
  const connect = () => createClient({ socket: { host: '127.0.0.1', port } }).connect()
  const [publisher, subscriber] = await Promise.all([connect(), connect()])
  const subscribe = (name: string) => subscriber.subscribe(name, (text) => receive(text))
  await Promise.all(names.map(subscribe))
  const figuresOf = async (section: string) => {
    const info = await publisher.info(section)
    return (name: string): number => Number(new RegExp(`^${name}:([\\d.]+)`, 'm').exec(info)?.[1])
  }
  return {
    subscribe,
    publish: (channel, text) => publisher.publish(channel, text),
    'Socket.IO': await openSocketIo(createAdapter(publisher, await connect())),
    async serverMemory() {
      const field = await figuresOf('memory')
      return { heapBytes: field('used_memory'), residentBytes: field('used_memory_rss') }
    },
    async serverUs() {
      const field = await figuresOf('cpu')
      return 1e6 * (field('used_cpu_user') + field('used_cpu_sys'))
    },
  }
}

/** Starts a server, and one client that is in all rooms. */
async function openSocketIo(adapter: ServerOptions['adapter']): Promise<Send> {
  const http = createServer()
  const io = new Server(http, { adapter }).on('connection', (socket) => void socket.join([...names]))
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const client = connectSocket(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, {
    transports: ['websocket'],
  })
  await new Promise<void>((resolve) => client.on('said', receive).once('connect', resolve))
  return (room, text) => io.to(room).emit('said', text)
}

/** All processes of a machine share this clock. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}

/** Only paced messages of other replicas count for the delay. */
function receive(text: string): void {
  if (!text.startsWith('-')) {
    const [pid, sentMs] = text.split(' ', 2).map(Number)
    if (pid !== process.pid) received.delaysMs.push(nowMs() - (sentMs ?? Number.NaN))
  }
  if (++received.count === received.wanted) received.done()
}

async function exchange(send: Send, request: Exchange): Promise<Reply> {
  const { count, isPaced } = request
  const gapsBefore = gaps
  const complete = new Promise<void>((done) => Object.assign(received, { wanted: replicaCount * count, done }))
  await (isPaced ? sendPaced(send, request) : sendAtOnce(send, request))
  const timer = setTimeout(() => {
    throw new Error(
      `only ${received.count} of ${received.wanted} messages have arrived, with ${gaps - gapsBefore} gaps`,
    )
  }, 60_000)
  await complete
  clearTimeout(timer)
  const { delaysMs } = received
  received = { ...received, count: 0, delaysMs: [], wanted: Infinity }
  return { kind: 'exchanged', delaysMs }
}

/** The pauses are random, so that the replicas do not send in step. */
async function sendPaced(send: Send, { first, count, channels, messageBytes }: Exchange): Promise<void> {
  for (let sent = 0; sent < count; sent++) {
    await sleep(meanPauseMs * (0.5 + Math.random()))
    await send(names[(first + sent) % channels] as string, `${process.pid} ${nowMs()} `.padEnd(messageBytes, '-'))
  }
}

async function sendAtOnce(send: Send, { first, count, channels, messageBytes }: Exchange): Promise<void> {
  const text = '-'.repeat(messageBytes)
  await inBatches(count, (at) => send(names[(first + at) % channels] as string, text))
}

async function inBatches(count: number, call: (at: number) => unknown): Promise<void> {
  for (let first = 0; first < count; first += batchLength) {
    await Promise.all(Array.from({ length: Math.min(batchLength, count - first) }, (_, at) => call(first + at)))
    await turn()
  }
}

async function subscribeMany({ subscribe, serverMemory }: Carrier, count: number): Promise<Reply> {
  const [replica, server] = [await ownMemory(), await serverMemory()]
  await inBatches(count, (at) => subscribe(`user:${at}`))
  return {
    kind: 'subscribed',
    replica: growth(replica, await ownMemory()),
    server: growth(server, await serverMemory()),
  }
}

/** Freed pages go back to the system a moment after a collection, and Redis samples its resident memory ten times a second. */
async function ownMemory(): Promise<Growth> {
  if (globalThis.gc === undefined) throw new Error('start the benchmark with npm run bench, or with --expose-gc')
  globalThis.gc()
  await sleep(500)
  const { heapUsed, external, rss } = process.memoryUsage()
  return { heapBytes: heapUsed + external, residentBytes: rss }
}

function growth(before: Growth, after: Growth): Growth {
  return { heapBytes: after.heapBytes - before.heapBytes, residentBytes: after.residentBytes - before.residentBytes }
}
