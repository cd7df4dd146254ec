/**
 * Runs the simulator's store clients. Each client has some workers, which run one operation after the other, picked at
 * random from `standard.ts`. Most requests wait for their response; some give up early, by a deadline or by cancelling.
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import type { RequestOptions } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { Final } from '../../checkers/checker.ts'
import type { History } from '../../../../src/testing/history/history.ts'
import type { ClusterClient } from '../../../../src/testing/cluster/cluster-options.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { itemAt } from '../../weights.ts'
import { SharedState } from './shared-state.ts'
import { OperationContext } from './operation.ts'
import type { StoreWorld, WorkloadOperation } from './operation.ts'

/** The deadline of requests that are not given up early. */
const patientMs = 100_000

export interface WorkloadOptions {
  readonly operations: readonly WorkloadOperation[]
  /** Mean pause of a worker between two operations, in virtual milliseconds. */
  readonly everyMs: number
  /** The share of requests with a short deadline, and the share of requests that are cancelled. */
  readonly hurryRate: number
  readonly cancelRate: number
  /** The share of reads that are `leased`. Default 0. */
  readonly leasedRate?: number
  readonly fewSessions: boolean
  /** Further errors with which a request may end. */
  readonly refusals?: readonly ErrorCode[]
}

interface ClientState {
  readonly client: ClusterClient
  connection: Client
  coming: Promise<void> | undefined
}

export class StoreWorkload {
  /** The number of workers that are not done. */
  busy = 0
  /** The number of clients that have never been connected. */
  connecting = 0
  private readonly random: SeededRandom
  private readonly options: WorkloadOptions
  readonly shared: SharedState
  private readonly world: StoreWorld
  private readonly weightSum: number
  private nextValue = 1

  /** `name` is the label of the workload's random source. */
  constructor(name: string, cluster: Cluster, history: History, options: WorkloadOptions) {
    this.options = options
    this.random = cluster.random.split(name)
    this.shared = new SharedState(cluster)
    this.weightSum = options.operations.reduce((sum, { weight }) => sum + weight, 0)
    this.world = {
      history,
      random: this.random,
      coverage: cluster.coverage,
      violations: cluster.violations,
      leasedRate: options.leasedRate ?? 0,
      fewSessions: options.fewSessions,
      refusals: options.refusals ?? [],
      note: ({ client, kind, key, outcome, result, revision }) =>
        cluster.trace.add(
          cluster.time.nowMs,
          client,
          kind,
          undefined,
          `${key} ${outcome} ${result ?? ''} ${revision ?? ''}`,
        ),
      freshValue: () => `${name === 'workload' ? 'v' : name.charAt(0)}${this.nextValue++}`,
      shared: this.shared,
      tell: (fact) => this.shared.tell(fact),
      nowMs: () => cluster.time.nowMs,
    }
  }

  /** Starts a client with some workers. They stop when `enough` returns true. */
  start(client: ClusterClient, workers: number, enough: () => boolean): void {
    this.busy += workers
    this.connecting++
    void this.connected(client).then((connection) => {
      this.connecting--
      const state: ClientState = { client, connection, coming: undefined }
      for (let i = 0; i < workers; i++) void this.work(state, enough)
    })
  }

  /** Connects, and tries again until that succeeds. */
  private async connected(client: ClusterClient): Promise<Client> {
    for (;;) {
      try {
        return await client.connect()
      } catch (error) {
        if (!isNitroError(error)) throw error
        await sleep(client, 50)
      }
    }
  }

  /** Does operations until there are enough. The last operation begins after that, so the cluster must answer it after all faults. */
  private async work(state: ClientState, enough: () => boolean): Promise<void> {
    for (let last = false; !last;) {
      last = enough()
      await this.operate(state, last)
      await sleep(state.client, this.random.between(0, 2 * this.options.everyMs))
    }
    this.busy--
  }

  private async operate(state: ClientState, last: boolean): Promise<void> {
    await state.coming
    const { client, connection } = state
    const cancelled = this.cancelling(client, last)
    const context = new OperationContext(
      client,
      connection,
      this.world,
      { ...this.deadline(last), ...cancelled.options },
      () => this.reconnect(state),
    )
    await this.pickOperation().run(context)
    cancelled.end()
  }

  private pickOperation(): WorkloadOperation {
    const { operations } = this.options
    const at = this.random.between(0, this.weightSum)
    return itemAt(operations, at, ({ weight }) => weight) ?? (operations[0] as WorkloadOperation)
  }

  private deadline(last: boolean): RequestOptions {
    const hurry = !last && this.random.chance(this.options.hurryRate)
    return { timeoutMs: hurry ? this.random.between(50, 1_500) : patientMs }
  }

  /** The options of a request. Some requests get a signal that aborts after a while. */
  private cancelling(client: ClusterClient, last: boolean): { readonly options: RequestOptions; end(): void } {
    if (last || !this.random.chance(this.options.cancelRate)) return { options: {}, end: () => undefined }
    const controller = new AbortController()
    const timer = client.life.scheduler.after(this.random.between(0, 400), () =>
      controller.abort(new NitroError('Cancelled', 'the client thought better of it', { executed: 'maybe' })),
    )
    return { options: { signal: controller.signal }, end: () => timer.cancel() }
  }

  /** Opens a new connection, one at a time. Requests that are pending on the old connection end with `Closed`. */
  private async reconnect(state: ClientState): Promise<void> {
    state.coming ??= (async () => {
      await state.connection.close()
      state.connection = await this.connected(state.client)
      state.coming = undefined
    })()
    await state.coming
  }

  /** Reads every key of the history at the end. These reads are added to the history. */
  async finals(client: ClusterClient): Promise<Map<string, Final | undefined>> {
    const connection = await this.connected(client)
    const { history } = this.world
    const read = async (key: string): Promise<readonly [string, Final | undefined]> => {
      const operation = history.begin(client.name, 'get', key)
      const entry = await connection.store.get(key, { timeoutMs: patientMs })
      history.answered(operation, entry?.text(), entry?.modRevision)
      return [key, entry === undefined ? undefined : { value: entry.text(), revision: entry.modRevision }]
    }
    // In parallel, because sequential reads would take long where each read goes through the log.
    const found = await Promise.all([...history.keys()].map(read))
    await connection.close()
    return new Map(found)
  }
}

function sleep(client: ClusterClient, ms: number): Promise<void> {
  return new Promise((resolve) => {
    client.life.scheduler.after(ms, resolve)
  })
}
