/**
 * Observes the links of an honest member of a virtual BFT cluster, and reports its votes, proposals, batches and closed
 * links to the checkers.
 */
import { voteIn } from '../../../consensus/simplex/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import type { Checkers } from '../checkers/checker.ts'
import type { FrameInterceptor } from '../../../src/testing/runtime/socket.ts'
import { hostOf, messagesIn, payloadKinds } from './byzantine-member.ts'

export function honestObserver(node: string, checkers: Checkers): FrameInterceptor {
  let self = 0
  return {
    onSend(link, [header, payload]) {
      if (header?.[1] !== frameKinds.bft || payload === undefined) return undefined
      if (payload[0] === payloadKinds.batch)
        checkers.acted(node, { kind: 'served', peer: hostOf(link), bytes: payload.length })
      if (payload[0] !== payloadKinds.messages) return undefined
      for (const message of messagesIn(payload)) {
        if (message.type === 'batch') checkers.acted(node, { kind: 'submitted', batch: message.bytes })
        // A member sends only its own votes, but forwards the blocks of any member.
        if (message.type === 'vote') self = message.vote.signer
        const vote = voteIn(message)
        if (vote?.signer !== self) continue
        checkers.voted(node, vote)
        // A block that the vote log stored as an ancestor has no proof, and carries the vote of an arbitrary member.
        if (message.type === 'proposal' && message.proposal.proof.length > 0)
          checkers.acted(node, { kind: 'proposed', block: message.proposal.block })
      }
      return undefined
    },
    onReceive: () => undefined,
    onClose: (link, error) => checkers.acted(node, { kind: 'closed', peer: hostOf(link), error }),
  }
}
