/** Measures the memory and disk use of a server process, for the `volume` scenario. */
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from '../harness/index.ts'

/** The memory and disk use of one server, in MiB. */
export interface Sizes {
  /** Resident memory: current and peak. */
  readonly rss: number
  readonly peakRss: number
  readonly log: number
  readonly state: number
}

/** Measures one server and its data directory. */
export function sizesOf(cluster: Cluster, name: string): Sizes {
  const { dataDir, process } = cluster.at(name)
  const status = readFileSync(`/proc/${process?.pid}/status`, 'latin1')
  return {
    rss: kibibytes(status, 'VmRSS') / 1024,
    peakRss: kibibytes(status, 'VmHWM') / 1024,
    log: directoryBytes(join(dataDir, 'log')) / 2 ** 20,
    state: directoryBytes(join(dataDir, 'state')) / 2 ** 20,
  }
}

function kibibytes(status: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0)
}

export function directoryBytes(path: string): number {
  let sum = 0
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    const inner = join(path, entry.name)
    // A file may be deleted during the scan.
    if (entry.isDirectory()) sum += directoryBytes(inner)
    else sum += statSync(inner, { throwIfNoEntry: false })?.size ?? 0
  }
  return sum
}
