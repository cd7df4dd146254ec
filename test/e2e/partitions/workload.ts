/** A light load of the simulator's operations on real clients, with the failures and the pauses that these see. */
import { isNitroError, messageOf } from '../../../base/index.ts'
import type { ErrorCode } from '../../../base/index.ts'
import type { RequestOptions } from '../../../src/api/index.ts'
import type { Client } from '../../../src/client/index.ts'
import type { SeenBatch } from '../../simulator/checkers/store/watch.ts'
import type { ClusterClient } from '../../../src/testing/cluster/cluster-options.ts'
import { OperationContext } from '../../simulator/workloads/store/operation.ts'
import type { WorkloadOperation } from '../../simulator/workloads/store/operation.ts'
import { readOperation } from '../../simulator/workloads/store/ranges.ts'
import { deleteOperation, getOperation, putOperation } from '../../simulator/workloads/store/registers.ts'
import { transactionOperation } from '../../simulator/workloads/store/transactions.ts'
import { seenBatch } from '../../simulator/workloads/store/watchers.ts'
import { sleep, until } from '../harness/index.ts'
import { RunRecord } from './record.ts'

const addOperation: WorkloadOperation = {
  name: 'increment',
  weight: 1,
  run: (context) =>
    context.record('increment', 'c1', undefined, async () => ({
      result: String(await context.connection.programs.call('counter', 'add', 'c1', context.options)),
    })),
}

/** Keeps the errors that the simulator's operations tolerate, such as timeouts. */
class StrictContext extends OperationContext {
  readonly errors: unknown[] = []

  override record(...[kind, key, value, run]: Parameters<OperationContext['record']>): Promise<void> {
    return super.record(kind, key, value, () => this.keepingErrors(run, []))
  }

  override attempt<T>(what: string, run: () => Promise<T>, expected: readonly ErrorCode[] = []) {
    return super.attempt(what, () => this.keepingErrors(run, expected), expected)
  }

  private keepingErrors<T>(run: () => Promise<T>, expected: readonly ErrorCode[]): Promise<T> {
    return run().catch((error: unknown) => {
      if (!isNitroError(error) || !expected.includes(error.code)) this.errors.push(error)
      throw error
    })
  }
}

/** One loop of operations, or one watch. */
interface Worker {
  readonly kind: 'write' | 'mixed' | 'pinned' | 'watch'
  readonly succeededAtMs: number[]
}

export class Workload {
  readonly record: RunRecord
  /** The failed requests of the clients that have all endpoints. */
  readonly failures: { readonly startMs: number; readonly what: string }[] = []
  private readonly workers: Worker[] = []
  private readonly loops: Promise<void>[] = []
  private readonly watches: { readonly name: string; readonly batches: SeenBatch[] }[] = []
  private readonly watching = new AbortController()
  private readonly share: number
  private isStopping = false

  /** `share` scales the rate of all operations. */
  constructor(record = new RunRecord(), share = 1) {
    this.record = record
    this.share = share
  }

  /** Writes, reads, runs transactions and watches, all with default options. */
  addClient(name: string, client: Client): void {
    this.loops.push(
      this.loop('write', name, client, [putOperation, addOperation], 150),
      this.loop('mixed', name, client, [getOperation, deleteOperation, readOperation, transactionOperation], 300),
    )
    this.addWatcher(name, client)
  }

  /** Reads at one member only. That fails while the member is cut off, but must never return an old value. */
  addPinnedReader(name: string, client: Client): void {
    this.loops.push(this.loop('pinned', name, client, [getOperation], 500, { timeoutMs: 2_000 }))
  }

  addWatcher(name: string, { store }: Client): void {
    const succeededAtMs: number[] = []
    const batches: SeenBatch[] = []
    this.workers.push({ kind: 'watch', succeededAtMs })
    this.watches.push({ name, batches })
    const { fromRevision, covers } = this.record.scope
    const { signal } = this.watching
    const read = async (): Promise<void> => {
      for await (const { revision, events } of store.watch({ prefix: '', fromRevision, prev: true, signal })) {
        batches.push(seenBatch({ revision, events: events.filter((event) => covers(event.keyText())) }))
        succeededAtMs.push(performance.now())
      }
    }
    read().catch((error: unknown) => {
      if (!signal.aborted) this.failed(performance.now(), `watch of ${name}`, error)
    })
  }

  private async loop(
    kind: Worker['kind'],
    name: string,
    client: Client,
    operations: readonly WorkloadOperation[],
    everyMs: number,
    options: RequestOptions = {},
  ): Promise<void> {
    const { record } = this
    const succeededAtMs: number[] = []
    this.workers.push({ kind, succeededAtMs })
    while (!this.isStopping) {
      const startMs = performance.now()
      const operation = record.random.pick(operations)
      const context = new StrictContext({ name } as ClusterClient, client, record, options, () => Promise.resolve())
      await operation.run(context)
      if (context.errors.length === 0) succeededAtMs.push(performance.now())
      else if (kind !== 'pinned') this.failed(startMs, `${operation.name} of ${name}`, context.errors[0])
      await sleep((everyMs / this.share) * record.random.between(0.5, 1.5))
    }
  }

  private failed(startMs: number, what: string, error: unknown): void {
    this.failures.push({ startMs, what: `${what}: ${messageOf(error)}` })
  }

  /** Resolves when every worker has succeeded again, so that all members serve and no earlier request is open. */
  async allServed(): Promise<void> {
    const fromMs = performance.now()
    await until('every client and every member serves', () =>
      this.workers.every(({ succeededAtMs }) => (succeededAtMs.at(-1) ?? 0) > fromMs),
    )
  }

  /** The longest time since `fromMs` for which a worker of this kind had no success. */
  longestPauseMs(kind: Worker['kind'], fromMs: number): number {
    const pauses = this.workers
      .filter((worker) => worker.kind === kind)
      .map(({ succeededAtMs }) => succeededAtMs.filter((atMs) => atMs > fromMs))
      .flatMap((times) => times.map((atMs, at) => atMs - (times[at - 1] ?? fromMs)))
    return Math.round(Math.max(...pauses))
  }

  async stop(): Promise<void> {
    this.isStopping = true
    await Promise.all(this.loops)
  }

  /** Waits until the watches have all that clients were told, adds them to the record, and ends them. */
  async recordWatches(): Promise<void> {
    const { revision, scope } = this.record
    for (const { name, batches } of this.watches) {
      await until(`the watch of ${name} reaches ${revision}`, () => (batches.at(-1)?.revision ?? 0) >= revision)
      const asked = { matches: () => true, filter: undefined, prev: true, from: scope.fromRevision }
      this.record.tell({ kind: 'watch', watch: { ...asked, name, batches: [...batches], until: revision } })
    }
    this.watching.abort()
  }
}
