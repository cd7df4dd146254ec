/** The targets of the store's model test: an embedded node, and a client of a node, both under virtual time. */
import { cluster } from '../simulator/cluster/cluster.ts'
import { noticeProgram } from '../simulator/workloads/store/program-events.ts'
import { capacityOf } from '../support/capacities.ts'
import type { Target } from './play.ts'

/** Which interface. */
export type TargetKind = 'embedded' | 'remote'

/** Few revisions, so that automatic compaction happens too. */
const keepsFew = 25
const keepsAll = 100_000

/** Describes the target of this seed, for a report. */
export function describeTarget(kind: TargetKind, seed: number | string): string {
  return `${kind}, seed ${seed}, capacity ${capacityOf(String(seed)) ?? 'real'}`
}

/**
 * Starts a one-node cluster, with a client for a remote target. The seed also selects the capacity of the machine's
 * tables.
 */
export async function openTarget(kind: TargetKind, seed: number | string): Promise<Target> {
  const capacity = capacityOf(String(seed))
  const keeps = kind === 'embedded' ? keepsAll : keepsFew
  const world = cluster(1, {
    seed,
    programs: [noticeProgram],
    limits: { historyRevisions: keeps },
    sizes: {
      logRetainEntries: 1_000,
      logRetainBytes: 1 << 20,
      logSegmentBytes: 1 << 20,
      flushIntervalMs: 200,
      ...(capacity === undefined ? {} : { capacity }),
    },
  })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const { store, leases, engine, programs } =
    kind === 'embedded' ? orThrow(world.node('n1')) : await world.answer(world.client('c').connect())
  return {
    store,
    leases,
    engine,
    keeps,
    notice: (method, args) => programs.call('notice', method, [...args]),
    answer: (promise) => world.answer(promise),
    pass: (ms) => world.run(ms),
  }
}

function orThrow<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('the node did not open')
  return value
}
