/** How Simplex handles certified blocks that no member has any more. */
import { expect, test } from 'vitest'
import { Ballots } from '../../../consensus/simplex/ballots.ts'
import { Chain } from '../../../consensus/simplex/chain.ts'
import { BlockAvailability } from '../../../consensus/simplex/block-availability.ts'
import { ChainRules } from '../../../consensus/simplex/chain-rules.ts'
import type { Block, Certificate, Proposal, VoteKind } from '../../../consensus/simplex/types.ts'

const base = { epoch: 0, view: 4, hash: 'base', nextIndex: 2, logTime: 0, wallTime: 0, certificate: undefined }

const voteOf = (kind: VoteKind, view: number, hash: string, signer: number) => {
  return { kind, epoch: 0, view, hash, clock: 0, wall: 0, signer, signature: new Uint8Array(64) }
}
const certificateOf = (kind: VoteKind, view: number, hash = ''): Certificate => {
  return { kind, epoch: 0, view, hash, votes: [1, 2, 3].map((signer) => voteOf(kind, view, hash, signer)) }
}
const blockOf = (view: number, parentView: number, parentHash: string): Block => {
  const place = { epoch: 0, view, parentView, parentHash, index: view, logTime: 0, wallTime: 0 }
  return { ...place, batches: [`batch ${view}`], change: undefined }
}

/** Views 5 and 6 have a block with a certificate. */
function setUp(lost: readonly string[] = []) {
  const ballots = new Ballots(base, [1, 2, 3, 4], { verify: () => true, suspect: () => undefined })
  const chain = new Chain(base, undefined, () => undefined)
  chain.add('five', blockOf(5, 4, 'base'))
  chain.add('six', blockOf(6, 5, 'five'))
  ballots.of(5).certify(certificateOf('notarize', 5, 'five'))
  ballots.of(6).certify(certificateOf('notarize', 6, 'six'))
  const losses = new BlockAvailability(ballots, chain, { lacks: (ids) => ids.some((id) => lost.includes(id)) })
  return { ballots, chain, losses }
}

test('the view of a block is given up if its batches are lost, and so is one of which nothing is known', () => {
  expect(setUp().losses.missingViewsBefore(8)).toEqual([7])
  const { ballots, losses } = setUp(['batch 5'])
  expect(losses.missingViewsBefore(8)).toEqual([7, 5])
  ballots.of(5).certify(certificateOf('nullify', 5))
  expect(losses.missingViewsBefore(8)).toEqual([7])
})

test('nobody builds on a block whose view was given up', () => {
  const { ballots, chain } = setUp()
  const succession = new ChainRules(ballots, chain)
  expect(succession.parentFor(7)?.tip.hash).toBe('six')
  ballots.of(6).certify(certificateOf('nullify', 6))
  expect(succession.parentFor(7)?.tip.hash).toBe('five')
})

test('with its vote for a block, a member notes those before it that it has not voted for', () => {
  const { losses } = setUp()
  const proposalOf = (view: number, hash: string, parentView: number, parentHash: string): Proposal => {
    return { block: blockOf(view, parentView, parentHash), proof: [], vote: voteOf('notarize', view, hash, 1) }
  }
  const viewsOf = (proposal: Proposal) =>
    losses.notesFor(proposal).map((note) => (note.type === 'proposal' ? note.proposal.block.view : 0))
  expect(viewsOf(proposalOf(7, 'seven', 6, 'six'))).toEqual([5, 6, 7])
  expect(viewsOf(proposalOf(8, 'eight', 6, 'six'))).toEqual([8])
})

test('a certified block is noted although this member has voted for its twin', () => {
  const { losses } = setUp()
  losses.notesFor({ block: blockOf(5, 4, 'base'), proof: [], vote: voteOf('notarize', 5, 'twin', 1) })
  expect(losses.notesUpTo('five')).toMatchObject([{ proposal: { vote: { hash: 'five' } } }])
})
