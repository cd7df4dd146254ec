/** Runs the trials, each on new clusters. */
import type { EtcdTarget } from '../../cluster/etcd.ts'
import { GrpcConnection } from '../../cluster/grpc.ts'
import type { Member } from '../../cluster/target.ts'
import { withDirectory } from '../../harness/directory.ts'
import { largeStore, snapshotCpuTitle } from './large.ts'
import { atOrdinaryRate, atRest, likeKubernetes, withLongValues } from './ordinary.ts'
import type { Measurement, Trial } from './trial.ts'

const small = { rest: atRest, rate: atOrdinaryRate, values: withLongValues, kubernetes: likeKubernetes }

export const trialNames: readonly string[] = [...Object.keys(small), 'large']

/** Starts a cluster of one system. */
export type Start = (directory: string, isLarge: boolean) => Promise<EtcdTarget>

export interface TrialOptions {
  readonly names: readonly string[]
  /** The sizes of the large store. */
  readonly keys: readonly number[]
  readonly windowMs: number
}

/** Returns the measurements of each system, in the same order. The systems take turns. */
export async function runTrials(
  systems: readonly Start[],
  { names, keys, windowMs }: TrialOptions,
): Promise<Measurement[][]> {
  const trials = [...Object.entries(small), ...keys.map((count) => ['large', largeStore(count)] as const)]
  const results = systems.map((): Measurement[] => [])
  for (const [name, trial] of trials.filter(([one]) => names.includes(one))) {
    for (const [at, start] of systems.entries()) {
      results[at]?.push(
        ...(await withDirectory(async (directory) => runOn(await start(directory, name === 'large'), trial, windowMs))),
      )
    }
  }
  return results.map(withGrowth)
}

async function runOn(target: EtcdTarget, trial: Trial, windowMs: number): Promise<readonly Measurement[]> {
  try {
    const name = await target.leader()
    const at = target.members.findIndex((member) => member.name === name)
    const leaderAddress = target.addresses[at] as string
    const connection = await GrpcConnection.open(leaderAddress)
    const rows = await trial({ target, leader: target.members[at] as Member, leaderAddress, connection, windowMs })
    connection.close()
    for (const [title, value, unit] of rows)
      process.stderr.write(`${title}, ${target.name}: ${value.toFixed(2)} ${unit}\n`)
    return rows
  } finally {
    await target.stop()
  }
}

function withGrowth(rows: Measurement[]): Measurement[] {
  const [first, ...later] = rows.filter(([title]) => title.endsWith(snapshotCpuTitle)).map(([, value]) => value)
  const largest = later.at(-1)
  if (first === undefined || largest === undefined) return rows
  return [...rows, ['CPU of a snapshot for each key, largest store to smallest', largest / first, 'times', { most: 1 }]]
}
