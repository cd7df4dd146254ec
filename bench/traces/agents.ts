/**
 * Maps the agents of an editing trace to CRDT replicas. A version vector needs each replica's transactions to be
 * totally ordered, but an agent may be concurrent with itself. An agent's transactions, in sequence order, are
 * therefore split wherever one does not descend from the previous one. Each piece becomes a replica, numbered in the
 * order of (agent, sequence number).
 *
 * For example, if a2 and a3 both have a1 as their only parent, then a1 and a2 become replica 0, and a3 replica 1.
 */

interface AgentTxn<Agent> {
  readonly agent: Agent
  /** Orders the transactions of one agent. */
  readonly sequence: number
  readonly parents: readonly number[]
}

/** The replica of each transaction. */
export interface Split {
  readonly replicas: number
  readonly replicaOf: readonly number[]
}

/** Splits agents into totally ordered replicas. `compare` is the order of agents that breaks ties. */
export function splitAgents<Agent>(txns: readonly AgentTxn<Agent>[], compare: (a: Agent, b: Agent) => number): Split {
  const order = txns.map((_txn, at) => at)
  order.sort((a, b) => {
    const [x, y] = [txns[a] as AgentTxn<Agent>, txns[b] as AgentTxn<Agent>]
    return compare(x.agent, y.agent) || x.sequence - y.sequence
  })
  const replicaOf = Array.from({ length: txns.length }, () => 0)
  let replica = -1
  let before: number | undefined
  for (const at of order) {
    const txn = txns[at] as AgentTxn<Agent>
    const follows =
      before !== undefined &&
      before < at &&
      compare((txns[before] as AgentTxn<Agent>).agent, txn.agent) === 0 &&
      isAncestor(txns, before, at)
    if (!follows) replica++
    replicaOf[at] = replica
    before = at
  }
  return { replicas: replica + 1, replicaOf }
}

/** Whether `earlier` is an ancestor of `later`. Nothing below `earlier` is looked at: parents come before children. */
function isAncestor(txns: readonly AgentTxn<unknown>[], earlier: number, later: number): boolean {
  const seen = new Set<number>()
  const open = [later]
  for (let at = open.pop(); at !== undefined; at = open.pop()) {
    for (const parent of (txns[at] as AgentTxn<unknown>).parents) {
      if (parent === earlier) return true
      if (parent > earlier && !seen.has(parent)) {
        seen.add(parent)
        open.push(parent)
      }
    }
  }
  return false
}
