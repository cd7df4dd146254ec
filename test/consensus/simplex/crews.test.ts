import { describe, expect, test } from 'vitest'
import { Crews } from '../../../consensus/simplex/crews.ts'
import { Turns } from '../../../consensus/simplex/turns.ts'
import type { Block, Message, Proposal, VoteKind } from '../../../consensus/simplex/types.ts'

const four = [1, 2, 3, 4]

/** What one member knows. The hash of a block is its view, and the name of a batch is its sender. */
function memberOf(self: number, members = four) {
  const blocks = new Map<string, Block>()
  const rounds = new Map<number, { certified?: { hash: string }; certificates: { nullify?: object } }>()
  const chain = { get: (hash: string) => blocks.get(hash) }
  const turns = new Turns(members, { known: (view) => rounds.get(view) as never }, chain)
  const crews = new Crews({ self, members, delayMs: 500, content: { senderOf: ([id]) => Number(id) } }, turns, chain)
  /** A view goes well. Those in `heard` have voted lately. Returns its leader. */
  const pass = (view: number, { sender = 1, logTime = view, heard = members } = {}): number => {
    for (const id of heard) turns.hear(id, view)
    const plain = { view, logTime, parentHash: `${view - 1}`, batches: [`${sender}`] } as unknown as Block
    const [block, signer] = [{ ...plain, heir: crews.heirFor(plain) }, turns.leaderOf(view)]
    crews.meet({ block, vote: { signer } } as Proposal)
    blocks.set(`${view}`, block)
    rounds.set(view, { certified: { hash: `${view}` }, certificates: {} })
    return signer
  }
  return { blocks, crews, pass, rounds, turns }
}

/** The leaders of the views from 1 to the last one. */
function leaders(last: number, how: (view: number) => object = () => ({}), members = four): string {
  const { pass } = memberOf(1, members)
  return Array.from({ length: last }, (_, at) => pass(at + 1, how(at + 1))).join('')
}

describe('an heir', () => {
  test('leads after five quick blocks of its own, but for every seventh view, and those go round', () => {
    expect(leaders(29, () => ({ sender: 2 }))).toBe('23412242222223222222222222212')
  })

  test('leaves views to all of seven members, too', () => {
    const found = leaders(40, () => ({}), [1, 2, 3, 4, 5, 6, 7])
    expect(new Set(found.slice(5)).size).toBe(7)
  })

  test.each([
    ['a block of another sender', (view: number) => ({ sender: view === 8 ? 2 : 1 }), '123412'],
    ['a view that took more than 100 ms', (view: number) => ({ logTime: view < 8 ? view : view + 100 }), '123411'],
    ['a view that took 100 ms', (view: number) => ({ logTime: view < 8 ? view : view + 99 }), '111111'],
  ])('after %s', (_name, how, expected) => {
    expect(leaders(14, how).slice(7, 13)).toBe(expected)
  })

  test('is not named while blocks come slowly, or a member is silent', () => {
    expect(leaders(12, (view) => ({ logTime: 51 * view }))).toBe('234123412341')
    expect(leaders(20, () => ({ heard: [1, 2, 4] })).slice(12)).toBe('23412341')
  })

  test('does not lead if the view of its block was given up, too', () => {
    const { pass, rounds, turns } = memberOf(1)
    for (let view = 1; view <= 8; view++) pass(view)
    expect(turns.leaderOf(9)).toBe(1)
    rounds.set(8, { certified: { hash: '8' }, certificates: { nullify: {} } })
    expect(turns.leaderOf(9)).toBe(2)
  })

  test('counts only if a quorum has voted for the block that names it', () => {
    const { blocks, pass, turns } = memberOf(1)
    for (let view = 1; view <= 8; view++) pass(view)
    blocks.set('made up', { view: 8, heir: 4 } as Block)
    const by = (signer: number, parentHash: string) =>
      ({ block: { view: 9, parentHash }, vote: { signer } }) as Proposal
    const leads = (proposal: Proposal) => turns.mayBeLeader(proposal) && turns.isLeader(proposal)
    expect([by(1, '8'), by(3, '8'), by(4, 'made up')].map(leads)).toEqual([true, false, false])
  })

  test('must be a member, and can not be named after a slow view', () => {
    const { turns } = memberOf(1)
    const named = (heir: number | undefined, logTime: number) => turns.mayName({ heir, logTime } as Block, 0)
    expect([named(2, 100), named(2, 101), named(5, 1), named(undefined, 101)]).toEqual([true, false, false, true])
  })
})

describe('in the view of an heir', () => {
  const awaiting = (self: number, kind: VoteKind, view: number, members = four): number[] => {
    const { crews, pass } = memberOf(self, members)
    for (let at = 1; at <= view; at++) pass(at, { sender: 3 })
    const message = { type: 'vote', vote: { kind, view, signer: self } } as Message
    return members.filter((to) => to !== self && crews.isAwaited(to, message))
  }

  test('the crew awaits votes for the block, only the heir those for finality, and everybody those against the view', () => {
    expect([awaiting(4, 'notarize', 9), awaiting(4, 'finalize', 9), awaiting(3, 'finalize', 9)]).toEqual([
      [1, 3],
      [3],
      [],
    ])
    expect(awaiting(4, 'nullify', 9)).toEqual([1, 2, 3])
  })

  test('of seven members two are spares', () => {
    expect(awaiting(3, 'notarize', 9, [1, 2, 3, 4, 5, 6, 7])).toEqual([4, 5, 6, 7])
  })

  test('the spare needs no batches, until a view comes in which all work', () => {
    const { crews, pass } = memberOf(3)
    for (let view = 1; view <= 13; view++) pass(view, { sender: 3 })
    expect([13, 14].map((view) => [1, 2, 4].filter((to) => crews.needsBatches(to, view)).join(''))).toEqual([
      '14',
      '124',
    ])
    expect(awaiting(4, 'finalize', 14)).toEqual([1, 2, 3])
  })
})
