import { expect, test } from 'vitest'
import { NitroError, equalBytes, utf8 } from '../../base/index.ts'
import { errorResult, okResult } from '../../execution/codec.ts'
import type { Connection } from '../../src/client/connection.ts'
import { Poll } from '../../src/client/agree/poll.ts'
import type { Member } from '../../src/client/agree/poll.ts'
import type { CommandOwner } from '../../src/wire/index.ts'
import { VirtualTime } from '../net/schedulers.ts'

type Say = (text: Uint8Array | NitroError) => void

const yes = okResult(utf8('yes'))
const no = okResult(utf8('no'))
const evicted = errorResult(new NitroError('SessionEvicted', ''))
const full = errorResult(new NitroError('LimitExceeded', '', { details: { name: 'sessionAnswerBytes' } }))
const missing = errorResult(new NitroError('LeaseNotFound', ''))

/** Polls four members, of which two must agree. The members in `away` are disconnected. */
function ask(...away: number[]) {
  const time = new VirtualTime()
  const asked: Say[] = []
  const doubted: number[] = []
  const outcomes: unknown[] = []
  const members = [0, 1, 2, 3].map((at): Member => {
    const unavailable = (): NitroError => new NitroError('Unavailable', `${at} is away`)
    return { current: away.includes(at) ? undefined : ({ at } as unknown as Connection), unavailable }
  })
  const done: CommandOwner = {
    completed: (_, bytes) => outcomes.push(bytes),
    failed: (_, { code, executed, message }) => outcomes.push({ code, executed, message }),
  }
  new Poll({
    members,
    done,
    needed: 2,
    tag: 0,
    scheduler: time,
    isSame: equalBytes,
    ask: (member, owner, tag) => {
      const { at } = member as unknown as { readonly at: number }
      asked[at] = (said) => (said instanceof NitroError ? owner.failed(tag, said) : owner.completed(tag, said))
    },
    doubt: (member) => doubted.push(members.indexOf(member)),
  }).begin()
  const say = (at: number, said: Uint8Array | NitroError): void => (asked[at] as Say)(said)
  return { time, doubted, outcomes, say, asked: () => Object.keys(asked).map(Number) }
}

test('no more members are asked than have to agree, and a third one when they differ', () => {
  const { asked, doubted, outcomes, say } = ask()
  expect(asked()).toEqual([0, 1])
  say(0, no)
  say(1, yes)
  expect([asked(), outcomes]).toEqual([[0, 1, 2], []])
  say(2, yes)
  expect([outcomes, doubted]).toEqual([[yes], [0]])
})

test('a member that is away or hangs up is passed over', () => {
  const { asked, outcomes, say } = ask(0)
  say(1, new NitroError('ConnectionClosed', 'gone'))
  expect(asked()).toEqual([1, 2, 3])
  say(2, yes)
  say(3, yes)
  expect(outcomes).toEqual([yes])
})

test('silence costs a second, and ends the poll when nobody is left', async () => {
  const { asked, doubted, outcomes, say, time } = ask()
  say(0, yes)
  await time.pass(999)
  expect(asked()).toEqual([0, 1])
  await time.pass(1)
  expect([asked(), doubted]).toEqual([[0, 1, 2], [1]])
  await time.pass(2_000)
  expect(asked()).toEqual([0, 1, 2, 3])
  await time.pass(4_000)
  const message = 'fewer than 2 members have given the same answer'
  expect(outcomes).toEqual([{ code: 'Unavailable', executed: 'maybe', message }])
  say(1, yes)
  expect(outcomes).toHaveLength(1)
})

test('with too few connections nothing was executed only if nobody was asked', () => {
  const message = 'fewer than 2 members have given the same answer; 3 is away'
  expect(ask(0, 1, 2, 3).outcomes).toEqual([{ code: 'Unavailable', executed: 'no', message }])
  const { outcomes, say } = ask(1, 2, 3)
  expect(outcomes).toEqual([{ code: 'Unavailable', executed: 'maybe', message }])
  say(0, yes)
  expect(outcomes).toHaveLength(1)
})

test.each([evicted, full])(
  'a refusal of a copy is an answer only if no other copy may have come further',
  (refusal) => {
    const sure = ask()
    sure.say(0, refusal)
    sure.say(1, refusal)
    expect(sure.outcomes).toEqual([refusal])
    const open = ask()
    open.say(0, yes)
    open.say(1, refusal)
    open.say(2, refusal)
    expect(open.outcomes).toMatchObject([{ code: 'Unavailable', executed: 'maybe' }])
  },
)

test('an error of the machine is an answer like any other', () => {
  const { outcomes, say } = ask()
  say(0, yes)
  say(1, missing)
  say(2, missing)
  expect(outcomes).toEqual([missing])
})
