import { describe, expect, test } from 'vitest'
import { LeaderRotation } from '../../../consensus/simplex/leader-rotation.ts'
import type { Block, Proposal } from '../../../consensus/simplex/types.ts'

const four = [1, 2, 3, 4]

/** One member's view of the chain. The hash of a block is its view number. */
function memberOf(members = four) {
  const blocks = new Map<string, Block>()
  const rounds = new Map<number, { certified?: { hash: string }; certificates: { nullify?: object } }>()
  const chain = { get: (hash: string) => blocks.get(hash) }
  const turns = new LeaderRotation(members, { known: (view) => rounds.get(view) as never }, chain)
  /** Completes a view whose block names a sticky leader (`heir`). Returns the leader of that view. */
  const pass = (view: number, heir = 1): number => {
    const signer = turns.leaderOf(view)
    blocks.set(`${view}`, { view, heir } as Block)
    rounds.set(view, { certified: { hash: `${view}` }, certificates: {} })
    return signer
  }
  return { blocks, pass, rounds, turns }
}

/** The leaders of the views from 1 to the last one. */
function leaders(last: number, heir: number, members = four): string {
  const { pass } = memberOf(members)
  return Array.from({ length: last }, (_, at) => pass(at + 1, heir)).join('')
}

describe('an heir that a member of release 0.2.0 names', () => {
  test('leads all but every seventh view, and those go round', () => {
    expect(leaders(29, 2)).toBe('22222242222223222222222222212')
  })

  test('leaves views to all of seven members, too', () => {
    expect(new Set(leaders(40, 1, [1, 2, 3, 4, 5, 6, 7]).slice(5)).size).toBe(7)
  })

  test('does not lead if the view of its block was given up, too', () => {
    const { pass, rounds, turns } = memberOf()
    for (let view = 1; view <= 8; view++) pass(view)
    expect(turns.leaderOf(9)).toBe(1)
    rounds.set(8, { certified: { hash: '8' }, certificates: { nullify: {} } })
    expect(turns.leaderOf(9)).toBe(2)
  })

  test('counts only if a quorum has voted for the block that names it', () => {
    const { blocks, pass, turns } = memberOf()
    for (let view = 1; view <= 8; view++) pass(view)
    blocks.set('made up', { view: 8, heir: 4 } as Block)
    const by = (signer: number, parentHash: string) =>
      ({ block: { view: 9, parentHash }, vote: { signer } }) as Proposal
    const leads = (proposal: Proposal) => turns.mayBeLeader(proposal) && turns.isLeader(proposal)
    expect([by(1, '8'), by(3, '8'), by(4, 'made up')].map(leads)).toEqual([true, false, false])
  })

  test('must be a member, and can not be named after a slow view', () => {
    const { turns } = memberOf()
    const named = (heir: number | undefined, logTime: number) => turns.allowsStickyLeader({ heir, logTime } as Block, 0)
    expect([named(2, 100), named(2, 101), named(5, 1), named(undefined, 101)]).toEqual([true, false, false, true])
  })
})
