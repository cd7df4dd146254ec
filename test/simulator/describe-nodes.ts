/** Formats the status of all nodes of a virtual cluster as one line, for failure messages. */
import type { Cluster } from './cluster/cluster.ts'

export function describeNodes(world: Cluster): string {
  const lines = world.names.map((name) => {
    const status = world.node(name)?.status()
    if (status === undefined) return `${name} is ${world.isRunning(name) ? 'not open' : 'down'}`
    const { role, term, leader, ready, waiting, commitIndex, appliedIndex, firstIndex, lastIndex, stateHash } = status
    const log = `log ${firstIndex}-${lastIndex}, commit ${commitIndex}, applied ${appliedIndex}`
    const state = ready ? 'ready' : `waits (${waiting})`
    return `${name} ${role} of term ${term} under ${leader || 'nobody'}, ${state}, ${log}, state ${stateHash}`
  })
  return lines.join('; ')
}
