/**
 * The interface of the store operations that simulated clients run, and the context that records their outcomes. A new
 * kind of operation needs a {@link WorkloadOperation} in a file of this folder, and its name in `standard.ts`. The
 * linearizability model must know the operations that it records.
 */
import { NitroError } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import type { ReadOptions, RequestOptions } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { Fact } from '../../checkers/facts.ts'
import type { Violations } from '../../../../src/testing/checkers/violations.ts'
import type { History, Operation } from '../../../../src/testing/history/history.ts'
import type { ClusterClient } from '../../../../src/testing/cluster/cluster-options.ts'
import type { Coverage } from '../../coverage-table/coverage.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { SharedState } from './shared-state.ts'

/** A kind of operation. */
export interface WorkloadOperation {
  readonly name: string
  /** How often the operation is chosen, relative to the others. */
  readonly weight: number
  /** Does the operation once. Resolves when it has ended, with or without success. Throws only for bugs in the simulator. */
  run(context: OperationContext): Promise<void>
}

export interface Answer {
  readonly result?: string | undefined
  readonly revision?: number | undefined
  readonly deleted?: boolean | undefined
}

/** The parts that all operations of a run share. */
export interface StoreWorld {
  readonly history: History
  readonly random: SeededRandom
  readonly coverage: Coverage
  readonly violations: Violations
  /** Adds an operation's end to the trace. */
  note(operation: Operation): void
  /** A value that is written only once in the run. */
  freshValue(): string
  readonly shared: SharedState
  /** Reports a fact to the checkers and the trace. */
  tell(fact: Fact): void
  /** The true time. */
  nowMs(): number
  /** The share of reads that are `leased`. Default 0. */
  readonly leasedRate?: number
  /** Whether the state machine keeps so few sessions that a client may lose its own. */
  readonly fewSessions: boolean
  /** Further errors with which a request may end. */
  readonly refusals: readonly ErrorCode[]
}

/** The context in which a worker runs one operation. */
export class OperationContext {
  readonly client: ClusterClient
  readonly connection: Client
  readonly world: StoreWorld
  /** Deadline and signal for this operation. */
  readonly options: RequestOptions
  /** Replaces the client's connection by a new connection with a new session. */
  readonly reconnect: () => Promise<void>

  constructor(
    client: ClusterClient,
    connection: Client,
    world: StoreWorld,
    options: RequestOptions,
    reconnect: () => Promise<void>,
  ) {
    this.client = client
    this.connection = connection
    this.world = world
    this.options = options
    this.reconnect = reconnect
  }

  /** The options of a read that must see every acknowledged write. */
  readOptions(): ReadOptions {
    const { leasedRate = 0, random } = this.world
    return leasedRate > 0 && random.chance(leasedRate) ? { ...this.options, consistency: 'leased' } : this.options
  }

  /** Records an operation from its beginning to its end. */
  async record(
    kind: Operation['kind'],
    key: string,
    value: string | undefined,
    run: () => Promise<Answer>,
  ): Promise<void> {
    const { history } = this.world
    const operation = history.begin(this.client.name, kind, key, value)
    try {
      const { result, revision, deleted } = await run()
      history.answered(operation, result, revision, deleted)
    } catch (error) {
      if (!(error instanceof NitroError)) throw error
      history.gaveUp(operation, error.executed !== 'no')
      this.failed(operation, error)
    }
    this.world.note(operation)
  }

  /**
   * Makes a request that is not an operation on a single key. If it fails with one of the `expected` errors, resolves with that error.
   * Resolves with undefined if the request was given up.
   */
  async attempt<T>(
    what: string,
    run: () => Promise<T>,
    expected: readonly ErrorCode[] = [],
  ): Promise<{ readonly value: T } | { readonly refused: NitroError } | undefined> {
    try {
      return { value: await run() }
    } catch (error) {
      if (!(error instanceof NitroError)) throw error
      if (expected.includes(error.code)) return { refused: error }
      this.classifyError(`${this.client.name} ${what}`, error)
      return undefined
    }
  }

  private failed({ client, kind, key }: Operation, error: NitroError): void {
    this.classifyError(`${client} ${kind} ${key}`, error)
  }

  private classifyError(what: string, error: NitroError): void {
    const { coverage, violations, fewSessions, refusals } = this.world
    if (error.code === 'Timeout') coverage.hit('client: timed out')
    else if (error.code === 'Cancelled') coverage.hit('client: cancelled')
    else if (error.code === 'SessionEvicted' && fewSessions) coverage.hit('client: session evicted')
    else if (error.code === 'NoSpace' && error.executed === 'no')
      coverage.hit(`space: refused for a ${error.details['resource'] === 'disk' ? 'disk' : 'quota'}`)
    // Another worker of the same client has opened a new session meanwhile.
    else if (error.code === 'Closed' || refusals.includes(error.code)) coverage.hit('client: refused')
    else violations.add('progress', `${what} failed: ${error.code} (${error.executed}): ${error.message}`)
  }
}
