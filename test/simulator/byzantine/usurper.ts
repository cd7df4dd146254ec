/**
 * A simulated Byzantine member that tries to keep the leadership. Its blocks name it as the sticky leader (`heir`), and
 * it keeps proposing empty blocks for as long as the others vote for them.
 */
import { medianOf, nextIndexOf, quorumOf } from '../../../consensus/simplex/index.ts'
import type { Message, Proposal, Vote } from '../../../consensus/simplex/index.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'

export function usurper(byzantine: ByzantineMember): ByzantineBehaviour {
  let last: Proposal | undefined
  let votes = new Map<number, Vote>()
  const begin = (proposal: Proposal): Message => {
    last = proposal
    votes = new Map([[proposal.vote.signer, proposal.vote]])
    return { type: 'proposal', proposal }
  }
  return {
    rewriteMessage(message) {
      if (message.type !== 'proposal' || !byzantine.isOwn(message.proposal.vote)) return [message]
      const { block, vote } = message.proposal
      if (last === undefined || block.view > last.block.view)
        return [
          begin(byzantine.proposed(message.proposal, { ...block, batches: [], change: undefined, heir: vote.signer })),
        ]
      return block.view === last.block.view ? [{ type: 'proposal', proposal: last }] : []
    },
    onMessage(message) {
      if (message.type !== 'vote' || message.vote.kind !== 'notarize' || message.vote.hash !== last?.vote.hash) return
      votes.set(message.vote.signer, message.vote)
      if (votes.size < quorumOf(byzantine.peers.length + 1)) return
      const next = begin(successor(byzantine, last, [...votes.values()]))
      for (const to of byzantine.peers) byzantine.send(to, next)
    },
  }
}

function successor(byzantine: ByzantineMember, { block, vote }: Proposal, votes: readonly Vote[]): Proposal {
  const { epoch, hash, view } = vote
  const logTime = Math.max(block.logTime, medianOf(votes, 'clock'))
  const wallTime = Math.max(block.wallTime, medianOf(votes, 'wall'))
  const place = { view: view + 1, parentView: view, parentHash: hash, index: nextIndexOf(block) }
  const proof = [{ kind: 'notarize', epoch, view, hash, votes } as const]
  return byzantine.proposed(
    { block, proof, vote: { ...vote, view: view + 1 } },
    { ...block, ...place, logTime, wallTime },
  )
}
