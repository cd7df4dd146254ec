/**
 * The stream benchmark's adapter for NATS JetStream: three `nats-server -js` processes, file-backed streams with three
 * replicas, and the npm client `nats`.
 */
import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { ServerProcess, eventually, freePorts } from '../cluster/process.ts'
import type { Servers, System } from './system.ts'

/** The part of a `nats` connection that is used here. */
interface Connection {
  jetstreamManager(options: object): Promise<{
    readonly streams: {
      add(config: object): Promise<{ readonly cluster?: { readonly leader?: string } }>
      delete(stream: string): Promise<unknown>
    }
    readonly consumers: { add(stream: string, config: object): Promise<unknown> }
  }>
  jetstream(options: object): {
    publish(subject: string, value: Uint8Array): Promise<unknown>
    readonly consumers: {
      get(stream: string, name: string): Promise<{ consume(options: object): Promise<AsyncIterable<Message>> }>
    }
  }
  close(): Promise<void>
}

interface Message {
  ack(): void
  ackAck(options: object): Promise<unknown>
}

const require = createRequire(import.meta.url)

/** Loads the client lazily, so that it is needed only if the server is installed. */
function connect(options: { readonly servers: readonly string[] }): Promise<Connection> {
  return (require('nats') as { readonly connect: typeof connect }).connect(options)
}

const names = ['n1', 'n2', 'n3']
const timeoutMs = 60_000
/** Debian installs it in /usr/sbin, which only root has in PATH. */
const programs = ['nats-server', '/usr/sbin/nats-server']
/** Events that a consumer asks for at once. */
const pullEvents = 5_000

/** The program and its version; undefined if it is not installed. */
export function findNats(): { readonly program: string; readonly version: string } | undefined {
  for (const program of programs) {
    const { status, stdout } = spawnSync(program, ['--version'], { encoding: 'utf8' })
    if (status === 0) return { program, version: stdout.trim() }
  }
  return undefined
}

export async function startJetStream(directory: string, program: string): Promise<Servers> {
  const ports = await freePorts(2 * names.length)
  const addresses = names.map((_, at) => `127.0.0.1:${ports[at]}`)
  const routes = names.map((_, at) => `nats://127.0.0.1:${ports[names.length + at]}`)
  const processes = names.map((name, at) => {
    const own = ['-js', '-sd', join(directory, name), '-n', name, '-a', '127.0.0.1', '-p', String(ports[at])]
    const cluster = ['--cluster_name', 'bench', '--cluster', routes[at] as string, '--routes', routes.join(',')]
    return new ServerProcess(`nats ${name}`, program, [...own, ...cluster])
  })
  const kill = async (): Promise<void> => void (await Promise.all(processes.map((one) => one.stop())))
  try {
    const connection = await eventually(timeoutMs, () => connect({ servers: addresses }))
    const { streams } = await connection.jetstreamManager({ checkAPI: false, timeout: 2_000 })
    const leaderOf = async (name: string): Promise<readonly string[]> => {
      const { cluster } = await streams.add({ name, subjects: [name], storage: 'file', num_replicas: 3 })
      const address = addresses[names.indexOf(cluster?.leader ?? '')]
      if (address === undefined) throw new Error(`the stream ${name} has no leader`)
      return [address]
    }
    return {
      name: 'JetStream',
      pids: processes.map(({ pid }) => pid),
      addresses,
      make: (stream) => eventually(timeoutMs, () => leaderOf(stream)),
      remove: async (stream) => void (await streams.delete(stream)),
      async stop() {
        await connection.close()
        await kill()
      },
    }
  } catch (error) {
    await kill()
    throw error
  }
}

export async function connectJetStream(addresses: readonly string[]): Promise<System> {
  const connection = await connect({ servers: [...addresses] })
  const client = connection.jetstream({ timeout: timeoutMs })
  return {
    appender: (stream) => (_, value) => client.publish(stream, value),
    async consume(stream, events) {
      const { consumers } = await connection.jetstreamManager({ timeout: timeoutMs })
      await consumers.add(stream, { durable_name: 'group', ack_policy: 'explicit', max_ack_pending: -1 })
      const messages = await (await client.consumers.get(stream, 'group')).consume({ max_messages: pullEvents })
      let left = events
      for await (const message of messages) {
        if (--left > 0) message.ack()
        else {
          await message.ackAck({ timeout: timeoutMs })
          break
        }
      }
    },
    close: () => connection.close(),
  }
}
