/** Restores a snapshot for all founders of a cluster, and starts them. */
import { expect, nitrostate } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'
import { flags } from './programs.ts'

export async function restoreAll(cluster: Cluster, file: string) {
  const shared = firstRevisionFlags()
  for (const { name, dataDir, address } of cluster.places.values()) {
    const place = flags({ name, 'data-dir': dataDir, listen: address, peers: cluster.peers })
    const { code, err } = await nitrostate(['snapshot', 'restore', file, ...place, ...shared])
    expect(code === 0, err)
  }
  await cluster.startWhole(cluster.founders)
}
