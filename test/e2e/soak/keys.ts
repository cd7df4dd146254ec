/** One round of the simulator's operations and watches on a few keys, judged by the simulator's checkers. */
import { del } from '../../../src/client/index.ts'
import { txnKeys } from '../../simulator/workloads/store/transactions.ts'
import { expect } from '../harness/index.ts'
import { RunRecord } from '../partitions/record.ts'
import { Workload } from '../partitions/workload.ts'
import type { LoadContext } from './loops.ts'

/** The keys that the operations write. */
const keys = ['r1', 'r2', 'r3', 'c1', ...txnKeys]

/** Starts the load, and resolves with a function that stops and checks it. */
export async function startKeys(
  { cluster, clients, load: share }: LoadContext,
  round: number,
): Promise<() => Promise<string>> {
  const [first] = clients
  const deletes = keys.map((key) => del(key))
  const { revision } = await first.store
    .txn()
    .then(...deletes)
    .commit()
  const record = new RunRecord(`soak ${round}`, { fromRevision: revision + 1, covers: (key) => keys.includes(key) })
  const load = new Workload(record, share)
  for (const [at, client] of clients.entries()) load.addClient(`client ${at + 1}`, client)
  for (const name of cluster.running) load.addPinnedReader(`reader at ${name}`, await cluster.only(name))
  return async () => {
    try {
      await load.allServed()
    } finally {
      await load.stop()
    }
    await load.recordWatches()
    const found = [...load.failures.map(({ what }) => what), ...(await record.check(cluster, first))]
    expect(found.length === 0, found.join('\n'))
    return `${record.history.answers} linearizable answers`
  }
}
