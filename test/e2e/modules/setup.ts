/** Cluster setup and assertions that the end-to-end tests of deployed programs share. */
import { mkdirSync } from 'node:fs'
import { Cluster, expect } from '../harness/index.ts'
import type { ClusterOptions } from '../harness/index.ts'

export const founders = ['n1', 'n2', 'n3']

/** Runs `work` with a three-member cluster whose servers are not started yet. */
export async function withCluster(
  options: Omit<ClusterOptions, 'founders'>,
  work: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  mkdirSync(options.directory, { recursive: true })
  const cluster = await Cluster.make({ ...options, founders })
  try {
    await work(cluster)
  } finally {
    await cluster.close()
  }
}

/** Checks that each running server, asked by itself, has this count for `visits`. */
export async function expectCountOnAll(cluster: Cluster, count: number): Promise<void> {
  for (const name of cluster.running) {
    const found = await (await cluster.only(name)).programs.query('counter', 'count', { key: 'visits' })
    expect(found === count, `${name} counts ${JSON.stringify(found)}, not ${count}`)
  }
}

/** Sums the lines of a server's metrics that start with `beginning`. */
export async function metric(cluster: Cluster, name: string, beginning: string): Promise<number> {
  const lines = (await (await fetch(`http://${cluster.at(name).address}/metrics`)).text()).split('\n')
  return lines.reduce((sum, line) => sum + (line.startsWith(beginning) ? Number(line.split(' ').at(-1)) : 0), 0)
}
