/**
 * The simulator's workload for locks and elections. Each client is a process of its own. Its clock runs fast or slow,
 * within a bound that the client knows. A client may be paused, cut off, or killed and restarted. It picks its
 * operations at random from `operations`.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Session } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { holderBound } from '../../../../src/store/index.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Knobs } from '../../knobs.ts'
import { itemAt } from '../../weights.ts'
import { leadOperation, observeOperation } from './elections.ts'
import { SyncWorker, ttlsMs } from './worker.ts'
import type { SyncOperation, SyncWorld } from './worker.ts'
import { leaveOperation, lockOperation, permitOperation, readWriteOperation } from './locks.ts'

const operations: readonly SyncOperation[] = [
  lockOperation,
  readWriteOperation,
  permitOperation,
  leadOperation,
  observeOperation,
  leaveOperation,
]
const weightSum = operations.reduce((sum, { weight }) => sum + weight, 0)
const workers = 3
/** The longest time that a healed cluster may take to answer. */
const settleMs = 10_000

interface ClientState {
  readonly client: ClientProcess
  connection: Client | undefined
  /** The number of workers that are not done. */
  busy: number
}

export class SyncWorkload {
  /** Whether the faults are over. Then nothing is held for long any more. */
  hurry = false
  private readonly clients: ClientState[] = []
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly world: SyncWorld
  private freshNumber = 0

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    const isHurried = (): boolean => this.hurry
    this.world = {
      random: cluster.random.split('sync work'),
      coverage: cluster.coverage,
      violations: cluster.violations,
      observers: new Set(),
      get hurry() {
        return isHurried()
      },
      tell(fact) {
        const { checkers, trace, time } = cluster
        trace.add(time.nowMs, 'sync', fact.kind, undefined, JSON.stringify(fact))
        checkers.told(fact)
      },
      nowMs: () => cluster.time.nowMs,
      fresh: () => ++this.freshNumber,
    }
  }

  /** The number of workers that are not done. */
  get busy(): number {
    return this.clients.reduce((sum, { busy }) => sum + busy, 0)
  }

  /** The additional time that the leases of killed clients may take to end. */
  get leasesMs(): number {
    return this.knobs.syncClients === 0 ? 0 : Math.max(...ttlsMs) / (1 - this.knobs.skew) + settleMs
  }

  /** Starts the clients. They work until `enough` returns true. They also know the addresses of nodes that may be added later. */
  start(laterNames: readonly string[], enough: () => boolean): void {
    const { cluster, knobs } = this
    const random = cluster.random.split('sync clients')
    for (let i = 1; i <= knobs.syncClients; i++) {
      // The extreme values of the allowed skew are drawn often, because bounds are tight there.
      const rate = 1 + knobs.skew * random.pick([-1, 1, random.between(-1, 1)])
      const client = cluster.guests.mortalClient(`h${i}`, {
        extra: laterNames,
        followLeader: random.chance(0.7),
        skew: { rate, wallOffsetMs: random.between(-5_000, 5_000) },
        holderMs: holderBound(knobs.skew, knobs.tickMs),
      })
      const state: ClientState = { client, connection: undefined, busy: 0 }
      this.clients.push(state)
      client.onStart = () => {
        this.world.coverage.hit('sync: client came back as a stranger')
        this.world.tell({ kind: 'client over', client: client.name })
        for (const one of this.world.observers) {
          if (one.startsWith(`${client.name}.`)) this.world.observers.delete(one)
        }
        void this.live(state, enough)
      }
      state.busy = workers
      const comesMs = rate * Math.max(0, knobs.faultsMs - knobs.syncMs)
      client.life.scheduler.after(comesMs, () => void this.live(state, enough))
    }
  }

  /** One life of a client. */
  private async live(state: ClientState, enough: () => boolean): Promise<void> {
    const { client } = state
    state.busy = workers
    state.connection = undefined
    const { number, life } = client
    const sleep = (ms: number): Promise<void> => new Promise((resolve) => void life.scheduler.after(ms, resolve))
    let connection: Client | undefined
    while (connection === undefined) {
      try {
        connection = await client.connect()
      } catch (error) {
        if (!isNitroError(error)) throw error
        await sleep(50)
      }
    }
    state.connection = connection
    const sessions = new Map<number, Session>()
    for (let i = 0; i < workers; i++)
      void this.work(state, number, new SyncWorker(client, connection, this.world, sessions), enough)
  }

  private async work(state: ClientState, life: number, worker: SyncWorker, enough: () => boolean): Promise<void> {
    for (let last = false; !last;) {
      last = enough()
      await this.pickOperation().run(worker)
      await worker.sleep(this.world.random.between(0, 2 * this.knobs.syncEveryMs))
    }
    if (state.client.number === life) state.busy--
  }

  private pickOperation(): SyncOperation {
    const at = this.world.random.between(0, weightSum)
    return itemAt(operations, at, ({ weight }) => weight) ?? lockOperation
  }

  /** After the faults, checks that nothing is left held and that observers know it. Lets time pass, and ends the clients. */
  async settle(): Promise<void> {
    const { cluster, world } = this
    const { log, acquires, observers } = cluster.watched.sync
    const left = (): string[] => acquires.leftBehind()
    const behind = (): string[] => observers.behind(world.observers)
    if (log.whole && !(await cluster.until(() => left().length + behind().length === 0, this.leasesMs))) {
      for (const what of left()) cluster.violations.add('nothing left behind', `nobody wants ${what}, and it is there`)
      for (const what of behind()) cluster.violations.add('elections in order', `in the end ${what}`)
    }
    for (const { connection } of this.clients) if (connection !== undefined) await cluster.answer(connection.close())
  }

  /** The acquisitions that have not ended, as text for messages. */
  pending(): string[] {
    return this.cluster.watched.sync.acquires.pending()
  }
}
