/**
 * The processes of one system in the document benchmark: its servers, and one child process that runs all its clients.
 */
import { fileURLToPath } from 'node:url'
import { cpuTime } from '../cluster/proc.ts'
import { ServerProcess, eventually, freePorts } from '../cluster/process.ts'
import { WorkerProcess } from '../harness/worker-process.ts'
import type { WorkerRequest, WorkerReply } from './messages.ts'
import type { PeerName } from './names.ts'

const startTimeoutMs = 10_000

/** The result of a throughput run. */
export interface Rate {
  readonly perSecond: number
  /** CPU time per change in microseconds, summed over the servers and clients. */
  readonly cpuUs: number
}

export class Side {
  readonly name: PeerName
  readonly clients: WorkerProcess<WorkerRequest, WorkerReply>
  private readonly servers: readonly number[]

  /** `servers` are process ids, `addresses` where they listen. */
  static async start(name: PeerName, servers: readonly number[], addresses: readonly string[]): Promise<Side> {
    const clients = new WorkerProcess<WorkerRequest, WorkerReply>(here('clients.js'), [name, ...addresses])
    await clients.next('ready')
    return new Side(name, servers, clients)
  }

  private constructor(name: PeerName, servers: readonly number[], clients: WorkerProcess<WorkerRequest, WorkerReply>) {
    this.name = name
    this.servers = servers
    this.clients = clients
  }

  async change(ms: number, open: number): Promise<Rate> {
    const before = this.cpuSeconds()
    const changed = await this.clients.ask({ kind: 'change', ms, open }, 'changed')
    const cpuUs = ((this.cpuSeconds() - before) * 1e6) / changed.changes
    return { perSecond: (changed.changes * 1000) / changed.ms, cpuUs }
  }

  private cpuSeconds(): number {
    return [this.clients.pid, ...this.servers].reduce((sum, pid) => sum + cpuTime(pid).total, 0)
  }
}

/** Starts the server of another project, on a free port of 127.0.0.1. */
export async function startServer(name: 'yjs' | 'automerge'): Promise<{ server: ServerProcess; address: string }> {
  const [port = 0] = await freePorts(1)
  const program = name === 'yjs' ? yjsServer() : here('automerge-server.js')
  const environment = { ...process.env, HOST: '127.0.0.1', PORT: String(port), NODE_ENV: 'production' }
  const server = new ServerProcess(name, process.execPath, [program, String(port)], environment)
  const address = `127.0.0.1:${port}`
  try {
    await eventually(startTimeoutMs, () => fetch(`http://${address}/`))
    return { server, address }
  } catch (error) {
    await server.stop()
    throw error
  }
}

/** What `npx y-websocket` runs. */
function yjsServer(): string {
  return fileURLToPath(new URL('server.js', import.meta.resolve('@y/websocket-server/utils')))
}

function here(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url))
}
