/** Times a node and the ready stores in three replicas of an application, beside the same three processes on Redis. */
import { Deployment } from '../redis/deployment.ts'
import type { System } from '../redis/deployment.ts'
import type { Time } from '../redis/messages.ts'
import { keyCalls } from './keys.ts'
import { storeCalls } from './stores.ts'
import { printTable } from './table.ts'
import type { Column } from './table.ts'

const tables = {
  node: { title: 'An embedded node', calls: keyCalls },
  stores: { title: 'The ready stores', calls: storeCalls },
}

export async function timeEmbedded(
  part: Time['part'],
  systems: readonly System[],
  directory: string,
  rounds: number,
): Promise<void> {
  const deployments = systems.map((system) => new Deployment(system, directory, 0))
  try {
    await Promise.all(deployments.map((deployment) => deployment.open()))
    const columns = deployments.map((deployment) => replicasColumn(deployment, part))
    await printTable(tables[part].title, tables[part].calls, columns, rounds)
  } finally {
    await Promise.all(deployments.map((deployment) => deployment.close()))
  }
}

/** The replicas take turns, so that the leader counts for a third. */
function replicasColumn(deployment: Deployment, part: Time['part']): Column {
  const { system, replicas } = deployment
  const time: Column['time'] = async (call, size, name) => {
    let sumMs = 0
    for (const [at, replica] of replicas.entries())
      sumMs += (await replica.ask({ kind: 'time', part, call, size, name: `${name}${at}-` }, 'timed')).ms
    return sumMs / replicas.length
  }
  return { title: system.title, time: (...args) => deployment.turn(() => time(...args)) }
}
