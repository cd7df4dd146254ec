import { expect, test } from 'vitest'
import type { Message, VoteKind } from '../../consensus/simplex/index.ts'
import { HeldVotes } from '../../src/replica/simplex/held-votes.ts'

const vote = (kind: VoteKind, view: number): Message => ({ type: 'vote', vote: { kind, view } }) as Message
const named = (held: ReturnType<HeldVotes['due']>): string[] =>
  held.map((one) => `${one.vote.kind} ${one.vote.view} to ${one.to}`)

test('a later vote takes the place of one of its kind, and the last ones leave in time', () => {
  const held = new HeldVotes()
  held.holds(2, vote('finalize', 5), 20)
  held.holds(3, vote('finalize', 5), 20)
  held.holds(2, vote('notarize', 6), 22)
  held.holds(2, vote('finalize', 6), 23)
  expect([held.dueAtMs, named(held.due(19))]).toEqual([20, []])
  expect(named(held.due(22))).toEqual(['finalize 5 to 3', 'notarize 6 to 2'])
  expect([named(held.due(23)), held.dueAtMs]).toEqual([['finalize 6 to 2'], Infinity])
})

test('a later vote that leaves at once makes the one before needless', () => {
  const held = new HeldVotes()
  expect([held.holds(2, vote('finalize', 7), 20), held.holds(2, vote('finalize', 8), undefined)]).toEqual([true, false])
  expect(held.dueAtMs).toBe(Infinity)
})

test('what is told again leaves at once, and puts no later vote aside', () => {
  const held = new HeldVotes()
  held.holds(2, vote('finalize', 6), 20)
  expect(held.holds(2, vote('finalize', 5), 21)).toBe(false)
  expect(named(held.due(30))).toEqual(['finalize 6 to 2'])
})

test('a member that reads gets what was held back, and the votes that it may wait for', () => {
  const held = new HeldVotes()
  held.holds(2, vote('finalize', 5), 20)
  held.holds(3, vote('finalize', 5), 20)
  expect(named(held.awaited(2, 6))).toEqual(['finalize 5 to 2'])
  expect([6, 7].map((view) => held.holds(2, vote('finalize', view), 25))).toEqual([false, true])
})
