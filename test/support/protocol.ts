/**
 * Selects the consensus protocol for the protocol-independent suites: Raft, or BFT with `NITROSTATE_CONSENSUS=bft`,
 * which `npm run test:bft` sets.
 */
import type { Node } from '../../src/node/index.ts'
import { leaseGraceMs } from '../../src/replica/index.ts'

export const consensus = process.env['NITROSTATE_CONSENSUS'] === 'bft' ? 'bft' : 'raft'

/** How much longer than requested a lease or a time-limited lock may last. */
export const graceMs: number = consensus === 'bft' ? leaseGraceMs : 0

/** The members of the smallest cluster that tolerates one failure. */
export const members: readonly string[] = consensus === 'bft' ? ['a', 'b', 'c', 'd'] : ['a', 'b', 'c']

/** A member that passes commands on to the leader, or any if nobody leads. */
export function followerOf(nodes: readonly Node[]): Node {
  return (nodes.find((node) => node.status().role === 'follower') ?? nodes[1]) as Node
}

/** The features that a BFT cluster lacks, with the reasons. */
const lacking = {
  users: 'a liar could write in the name of anybody',
  'changes of members by others': "only the operator's key signs them",
  'a leader': 'the members take turns',
}

/** For `skipIf`: whether the protocol lacks a feature. If so, prints the reason. */
export function without(part: keyof typeof lacking): boolean {
  if (consensus === 'raft') return false
  process.stdout.write(`skipped, as BFT has no ${part}: ${lacking[part]}\n`)
  return true
}
