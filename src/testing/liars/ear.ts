/** Reports to the checkers what an honest member of a BFT cluster does on its links. */
import { voteIn } from '../../../consensus/simplex/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Checkers } from '../checkers/checker.ts'
import type { Tongue } from '../socket.ts'
import { hostOf, messagesIn, posts } from './liar.ts'

export function earFor(node: string, checkers: Checkers): Tongue {
  let self = 0
  return {
    says(link, [header, payload]) {
      if (header?.[1] !== frameKinds.bft || payload === undefined) return undefined
      if (payload[0] === posts.batch)
        checkers.acted(node, { kind: 'served', peer: hostOf(link), bytes: payload.length })
      if (payload[0] !== posts.messages) return undefined
      for (const message of messagesIn(payload)) {
        if (message.type === 'batch') checkers.acted(node, { kind: 'submitted', batch: message.bytes })
        // Members tell no votes but their own, and blocks of anybody.
        if (message.type === 'vote') self = message.vote.signer
        const vote = voteIn(message)
        if (vote?.signer !== self) continue
        checkers.voted(node, vote)
        // A block that was noted as an ancestor has no proof, and the vote of any member.
        if (message.type === 'proposal' && message.proposal.proof.length > 0)
          checkers.acted(node, { kind: 'proposed', block: message.proposal.block })
      }
      return undefined
    },
    hears: () => undefined,
    closes: (link, error) => checkers.acted(node, { kind: 'closed', peer: hostOf(link), error }),
  }
}
