/**
 * Starts the server and caller processes of one library in the RPC benchmark, and measures their call rate and CPU
 * time.
 */
import { fileURLToPath } from 'node:url'
import { WorkerProcess } from '../harness/worker-process.ts'
import type { WorkerRequest, WorkerReply } from './messages.ts'
import type { PeerName } from './names.ts'

const program = fileURLToPath(new URL('process.js', import.meta.url))

type End = WorkerProcess<WorkerRequest, WorkerReply>

/** The results of one load. */
export interface Outcome {
  readonly perSecond: number
  /** Processor time of a call, in microseconds. */
  readonly serverUs: number
  readonly callerUs: number
}

export class Pair {
  readonly name: PeerName
  private readonly server: End
  private readonly caller: End

  /** Resolves when calls can begin. */
  static async start(name: PeerName): Promise<Pair> {
    const server: End = new WorkerProcess(program, [name])
    try {
      const { port } = await server.next('serving')
      const caller: End = new WorkerProcess(program, [name, String(port)])
      const pair = new Pair(name, server, caller)
      await caller.next('connected').catch((error: unknown) => {
        pair.stop()
        throw error
      })
      return pair
    } catch (error) {
      server.stop()
      throw error
    }
  }

  private constructor(name: PeerName, server: End, caller: End) {
    this.name = name
    this.server = server
    this.caller = caller
  }

  async load(callers: number, ms: number): Promise<Outcome> {
    const before = await this.usage()
    const loaded = await this.caller.ask({ kind: 'load', callers, ms }, 'loaded')
    const after = await this.usage()
    return {
      perSecond: (loaded.calls / loaded.ms) * 1000,
      serverUs: (after.server - before.server) / loaded.calls,
      callerUs: (after.caller - before.caller) / loaded.calls,
    }
  }

  private async usage(): Promise<{ readonly server: number; readonly caller: number }> {
    const [server, caller] = await Promise.all(
      [this.server, this.caller].map((end) => end.ask({ kind: 'usage' }, 'used')),
    )
    return { server: server?.cpuUs ?? 0, caller: caller?.cpuUs ?? 0 }
  }

  stop(): void {
    this.caller.stop()
    this.server.stop()
  }
}
