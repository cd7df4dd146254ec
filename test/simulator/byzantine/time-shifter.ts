/**
 * A simulated Byzantine member that tries to pull the honest members' clocks apart, and then to make log time jump.
 *
 * It reports a time far in the future to the next leader, and time zero to all others. One of these gets its proposals
 * late, so that this member's votes look as if its clock were ahead. After a while it reports the future time to every
 * member, which makes the highest honest clock the median.
 */
import { voteIn } from '../../../consensus/simplex/index.ts'
import type { Message } from '../../../consensus/simplex/index.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'

const farAhead = 2 ** 50
const jumpMs = 1_500
/** The share of the members' timeout by which proposals are late. */
const lateShare = 0.75

export function timeShifter(byzantine: ByzantineMember): ByzantineBehaviour {
  const { adversary, random } = byzantine
  const pullMs = random.between(6_000, 16_000)
  let order: readonly string[] = []
  return {
    rewriteMessage(message, to) {
      const honest = voteIn(message)
      if (honest === undefined || !byzantine.isOwn(honest) || !adversary.isActive) return [message]
      if (order.length < 2) adversary.favourLiars()
      if (order.length < 2 || message.type === 'proposal') order = adversary.honestAfter(honest.signer)
      const isJumping = adversary.nowMs % (pullMs + jumpMs) > pullMs
      const isAhead = isJumping || (to === order[0] && message.type === 'vote')
      const vote = byzantine.signed({ ...honest, clock: isAhead ? farAhead : 0 })
      if (message.type !== 'proposal') return [{ type: 'vote', vote }]
      // Without a proof the next leader votes against the block, which then needs the late member's vote.
      const proof = !isJumping && to === order[0] ? [] : message.proposal.proof
      const told: Message = { type: 'proposal', proposal: { ...message.proposal, proof, vote } }
      if (isJumping || to !== order.at(-1)) return [told]
      adversary.after(lateShare * adversary.timeoutMs, () => byzantine.send(to, told))
      return []
    },
  }
}
