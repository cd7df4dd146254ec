/** Socket.IO servers on a virtual cluster. Their pages are stand-ins that record what the parser has encoded for them. */
import { Server } from 'socket.io'
import { ClusterAdapterWithHeartbeat as base } from 'socket.io-adapter'
import { vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { socketIoAdapter } from '../../src/integrations/index.ts'
import { clientAt, started } from '../channels/world.ts'

/** Adds a page to a namespace, and returns the events that it gets. It acknowledges each with its id. */
export function addPage(namespace, id: string) {
  const got = []
  const acks = new Map()
  const notifyOutgoingListeners = (packet) => {
    got.push(packet.data[0])
    acks.get(packet.id)?.(id)
  }
  const client = { writeToEngine() {} }
  namespace.sockets.set(id, { id, handshake: {}, rooms: [id], data: {}, acks, client, notifyOutgoingListeners })
  namespace.adapter.addAll(id, new Set([id]))
  return got
}

export function serve(host, name: string, options = {}) {
  const gaps: string[] = []
  const logger = { ...silentLogger, error: vi.fn(), warn: vi.fn() }
  const io = new Server({
    adapter: socketIoAdapter(host, { base, logger, onGap: (nsp) => gaps.push(nsp), ...options }),
  })
  io.on('who', (answer) => answer(name))
  const close = () => Promise.all([...io._nsps.values()].map(async ({ adapter }) => adapter.close()))
  return { io, gaps, logger, close }
}

/** Three members and a client of `n1`, each with a server and a page of its own name. */
export async function chat(options = {}) {
  const world = await started(3, options)
  const process = world.client('c', [], false)
  world.partition('c', ['n2', 'n3'])
  const client = await world.answer(process.connect())
  world.heal()
  const hosts = { n1: world.node('n1'), n2: world.node('n2'), n3: world.node('n3'), c: client }
  const servers = Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, serve(host, name)]))
  await world.run(1_000)
  for (const [name, server] of Object.entries(servers)) server.got = addPage(server.io.of('/'), name)
  const others = (name) => Object.keys(hosts).filter((one) => one !== name)
  const faults = {
    kill: (name) => (name === 'c' ? process.kill() : world.kill(name)),
    freeze: (name) => (name === 'c' ? process.pause() : world.pause(name)),
    cut: (name) => world.partition(name, others(name)),
    mend(name) {
      if (name === 'c') process.resume()
      else world.resume(name)
      world.heal()
    },
  }
  /** The sorted ids of the pages that a call finds within the time in which Socket.IO would give up. */
  const find = async (operator) => (await world.answer(operator.fetchSockets(), 5_010)).map(({ id }) => id).sort()
  const forgetGaps = () => Object.values(servers).forEach(({ gaps }) => gaps.splice(0))
  const connect = (name) => clientAt(world, 'n2', name)
  return { world, hosts, servers, ...servers, faults, find, forgetGaps, connect }
}

/** While `fails` says so, the host's `publish` fails, which is a gap for the subscribers. */
export function failing(host, fails: () => boolean) {
  const publish = vi.fn((name, value) => {
    const abort = new AbortController()
    const result = host.channels.publish(name, value, { signal: abort.signal })
    if (fails()) abort.abort()
    return result
  })
  return { store: host.store, channels: { publish, subscribe: host.channels.subscribe } }
}
