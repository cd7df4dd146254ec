/** One worker of the simulator's workload for locks and elections, and the interface of its operations. */
import { isNitroError } from '../../../../base/index.ts'
import type { ErrorCode, NitroError } from '../../../../base/index.ts'
import type { Session } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { Fact } from '../../checkers/facts.ts'
import type { Violations } from '../../../../src/testing/checkers/violations.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { Coverage } from '../../coverage-table/coverage.ts'

export const ttlsMs: readonly number[] = [1_000, 1_500, 3_000]

/** The parts that all these clients of a run share. */
export interface SyncWorld {
  readonly random: SeededRandom
  readonly coverage: Coverage
  readonly violations: Violations
  /** Whether the faults are over. Then nothing is held for long any more. */
  readonly hurry: boolean
  /** The open observers. */
  readonly observers: Set<string>
  tell(fact: Fact): void
  /** The true time. */
  nowMs(): number
  /** A number that is given out only once. */
  fresh(): number
}

/** A kind of operation with locks and elections. */
export interface SyncOperation {
  readonly name: string
  /** How often the operation is chosen, relative to the others. */
  readonly weight: number
  /** Does the operation once. Resolves when it has ended, with or without success. Throws only for bugs in the simulator. */
  run(worker: SyncWorker): Promise<void>
}

/** One worker, in one life of its client. */
export class SyncWorker {
  readonly client: ClientProcess
  readonly life: Life
  readonly connection: Client
  readonly world: SyncWorld
  private readonly sessions: Map<number, Session>

  constructor(client: ClientProcess, connection: Client, world: SyncWorld, sessions: Map<number, Session>) {
    this.client = client
    this.life = client.life
    this.connection = connection
    this.world = world
    this.sessions = sessions
  }

  /** A unique name for an acquisition or an observer of the run. */
  label(): string {
    return `${this.client.name}.${this.client.number}/${this.world.fresh()}`
  }

  /** Waits for a time by the client's clock. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.life.scheduler.after(ms, resolve))
  }

  /** Opens a session of the client's own, or reuses an open one; undefined if that fails. */
  async session(ttlMs: number): Promise<Session | undefined> {
    const known = this.sessions.get(ttlMs)
    if (known?.state === 'held' || known?.state === 'uncertain') return known
    const opened = await this.attempt(() => this.connection.session({ ttlMs, timeoutMs: 5_000 }))
    if (opened === undefined || 'code' in opened) return undefined
    this.sessions.set(ttlMs, opened)
    return opened
  }

  /** Closes one of those sessions, and with it ends everything that it holds. */
  async leave(): Promise<void> {
    const [ttlMs] = this.sessions.keys()
    if (ttlMs === undefined) return
    const session = this.sessions.get(ttlMs)
    this.sessions.delete(ttlMs)
    await this.attempt(() => session?.close({ timeoutMs: 1_000 }) ?? Promise.resolve())
  }

  /** Makes a request. Resolves with its answer, or with its error code and whether the request may have been executed. */
  async attempt<T>(run: () => Promise<T>): Promise<T | RequestFailure> {
    try {
      return await run()
    } catch (error) {
      if (!isNitroError(error)) throw error
      return { code: error.code, executed: error.executed }
    }
  }
}

/** The result of a failed request. */
export interface RequestFailure {
  readonly code: ErrorCode
  readonly executed: NitroError['executed']
}
