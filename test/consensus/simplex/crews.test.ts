import { expect, test } from 'vitest'
import { Crews } from '../../../consensus/simplex/crews.ts'
import { Turns } from '../../../consensus/simplex/turns.ts'
import type { Block, Message, VoteKind } from '../../../consensus/simplex/types.ts'

const four = [1, 2, 3, 4]

/** The name of a batch is its sender. */
function memberOf(self: number, members = four) {
  const turns = new Turns(members)
  const crews = new Crews({ self, members, delayMs: 500, content: { senderOf: ([id]) => Number(id) } }, turns)
  /** Whether the member is a spare for this block. Those in `heard` have voted lately. */
  const meet = (view: number, { sender = 1, logTime = view, heard = members } = {}): boolean => {
    for (const id of heard) turns.hear(id, view)
    return crews.meet({ view, logTime, batches: [`${sender}`] } as unknown as Block, logTime)
  }
  return { crews, meet }
}

/** Who is a spare in each of the views up to the last one. */
function spares(last: number, how: (view: number) => object = () => ({}), members = four): string[] {
  const all = members.map((id) => ({ id, ...memberOf(id, members) }))
  return Array.from({ length: last }, (_, at) =>
    all.flatMap(({ id, meet }) => (meet(at + 1, how(at + 1)) ? [id] : [])).join(''),
  )
}

const vote = (kind: VoteKind, view: number): Message => ({ type: 'vote', vote: { kind, view } }) as Message

test('from the fifth quick block of a sender on there is a spare, but for every eighth view', () => {
  expect(spares(12)).toEqual(['', '', '', '', '4', '2', '2', '', '4', '2', '2', '4'])
})

test('of seven members two are spares, and never the sender or one of the next two leaders', () => {
  const members = [1, 2, 3, 4, 5, 6, 7]
  const found = spares(15, () => ({ sender: 3 }), members).slice(8)
  expect(found.map((ids) => ids.length)).toEqual([2, 2, 2, 2, 2, 2, 2])
  for (const [at, ids] of found.entries())
    for (const needed of [3, 1 + ((at + 9) % 7), 1 + ((at + 10) % 7)]) expect(ids).not.toContain(`${needed}`)
})

test.each([
  ['a block of another sender', (view: number) => ({ sender: view === 6 ? 2 : 1 }), 11],
  ['a view that took long', (view: number) => ({ logTime: view < 6 ? view : view + 20 }), 10],
])('after %s all work again for a while', (_name, how, again) => {
  const found = spares(11, how)
  expect(found.findIndex((ids, at) => at >= 5 && ids !== '') + 1).toBe(again)
})

test('nobody is a spare while a member is silent', () => {
  expect(spares(15, () => ({ heard: [1, 2, 4] })).slice(8)).toEqual(['', '', '', '', '', '', ''])
})

test('the crew awaits votes for the block, only the sender those for finality, and everybody those against a view', () => {
  const { crews, meet } = memberOf(3)
  for (let view = 1; view <= 5; view++) meet(view)
  const awaiting = (kind: VoteKind, view: number): number[] =>
    [1, 2, 4].filter((to) => crews.isAwaited(to, vote(kind, view)))
  expect([awaiting('notarize', 5), awaiting('finalize', 5)]).toEqual([[1, 2], [1]])
  expect([awaiting('nullify', 5), awaiting('finalize', 4)]).toEqual([
    [1, 2, 4],
    [1, 2, 4],
  ])
})

test('a spare steps in after 20 ms, once', () => {
  const { crews, meet } = memberOf(4)
  for (let view = 1; view <= 5; view++) meet(view)
  expect([crews.overdue(24), meet(5)]).toEqual([undefined, true])
  expect([crews.overdue(25), crews.overdue(26), meet(5)]).toEqual([5, undefined, false])
})
