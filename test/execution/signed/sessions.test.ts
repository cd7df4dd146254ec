import { describe, expect, test } from 'vitest'
import { fromLatin1 } from '../../../base/index.ts'
import { Machine, dateForNextOpen, datedOpen, encodeAuthArgs, encodePutArgs } from '../../../execution/index.ts'
import { command } from '../auth/harness.ts'
import { bftOptions } from '../bft-harness.ts'
import { digestOf } from '../digest-of.ts'
import { bytesOf, call, cancel, close, codeOf, errorOf, numbered, put, saidYes, sessionId } from '../harness.ts'
import { SignedHarness, openAt } from './harness.ts'

const versionOf = (harness, key) => harness.getRecord(key)?.version

/** Opens a session as a client does that is told the date. */
function openNow(harness, user, id) {
  const date = dateForNextOpen(errorOf(harness.signed(user, openAt(id, 2 ** 40))[0].result))
  expect(harness.codes(user, openAt(id, date))).toEqual(['ok'])
  return openAt(id, date)
}

describe('a signed session', () => {
  test('runs a command once, however often its frame comes, also after a restart', () => {
    const harness = new SignedHarness()
    const commands = [openAt(1), put('a', '1', numbered(1, 1))]
    const [, first] = harness.signed('ada', ...commands)
    harness.flush()
    harness.restart()
    expect(harness.signed('ada', ...commands)[1]).toEqual(first)
    expect([first.isStored, versionOf(harness, 'a')]).toEqual([true, 1])
  })

  test('gives the answer of a number to no other command, so that no receipt proves what never ran', () => {
    const harness = new SignedHarness()
    harness.signed('ada', openAt(1), put('a', '1', numbered(1, 2)))
    expect(harness.codes('ada', put('a', '2', numbered(1, 2)), put('a', '1', numbered(1, 2, 1)))).toEqual([
      'InvalidArgument',
      'ok!',
    ])
    expect(harness.get('a')).toBe('1')
  })

  test('is out of reach for other users and for unsigned commands with the same id', () => {
    const harness = new SignedHarness()
    harness.signed('ada', openAt(1))
    expect(harness.codes('bob', put('a', 'bob', numbered(1, 1)), cancel(1, 1))).toEqual(Array(2).fill('SessionEvicted'))
    harness.signed('bob', openAt(1), cancel(1, 1), close(1))
    const ada = { user: 'ada', authRevision: harness.machine.auth.revision }
    const inHerName = command(ada, 'kv', 'put', encodePutArgs(bytesOf('a'), bytesOf('member')), numbered(1, 1))
    expect(codeOf(harness.run(inHerName))).toBe('SessionEvicted')
    expect(saidYes(harness.unsigned('ada', 'session', 'close', sessionId(1)))).toBe(false)
    expect(harness.codes('ada', put('a', 'ada', numbered(1, 1)))).toEqual(['ok!'])
  })

  test('is neither evicted nor kept from opening by the sessions of others', () => {
    const harness = new SignedHarness({ limits: { sessions: 3 } })
    harness.signed('ada', openAt(1))
    for (let id = 2; id < 10; id++) {
      openNow(harness, 'bob', id)
      harness.run(datedOpen(command('owner', 'session', 'open', sessionId(id)), harness.machine.sessionUses))
    }
    expect(harness.codes('ada', put('a', '1', numbered(1, 1)), openAt(2))).toEqual(['ok!', 'ok'])
    expect(harness.machine.sessionCount).toBe(1 + 3 + 3 + 3)
  })

  test("is evicted only by its user's own sessions, in an order that replays do not change", () => {
    const harness = new SignedHarness({ limits: { sessions: 2 } })
    harness.signed('ada', close(200))
    const early = [openNow(harness, 'ada', 2), put('a', '1', numbered(2, 1)), cancel(2, 2)]
    harness.signed('ada', ...early)
    openNow(harness, 'ada', 1)
    harness.signed('ada', ...early)
    harness.flush()
    harness.restart()
    openNow(harness, 'ada', 3)
    expect(harness.codes('ada', put('b', '1', numbered(1, 1)), early[1])).toEqual(['ok!', 'SessionEvicted'])
  })

  test.each(
    Object.entries({
      'it was closed': (harness) => harness.signed('ada', close(1)),
      'it was evicted': (harness) => [2, 3].forEach((id) => openNow(harness, 'ada', id)),
      'its user was deleted, and came back with the same key': (harness) => {
        harness.order('auth', 'userDelete', encodeAuthArgs(['ada']))
        harness.addUser('ada', 'staff')
      },
    }),
  )('is not opened again by a replay after %s', (_, end) => {
    const harness = new SignedHarness({ limits: { sessions: 2 } })
    const commands = [openNow(harness, 'ada', 1), put('a', '1', numbered(1, 1))]
    harness.signed('ada', ...commands)
    end(harness)
    harness.flush()
    harness.restart()
    expect(harness.codes('ada', ...commands)).toEqual(['Unavailable', 'SessionEvicted'])
    expect(versionOf(harness, 'a')).toBe(1)
    openNow(harness, 'ada', 9)
  })

  test('never runs a number that was cancelled, and does not claim that one has run whose answer is gone', () => {
    const harness = new SignedHarness()
    const [, cancelled] = harness.signed('ada', openAt(1), cancel(1, 1))
    expect(saidYes(cancelled.result)).toBe(true)
    expect(harness.codes('ada', put('a', '1', numbered(1, 1)), put('b', '1', numbered(1, 2, 1)))).toEqual([
      'Cancelled!',
      'ok!',
    ])
    const [gone, ran] = harness.signed('ada', cancel(1, 1), cancel(1, 2))
    expect([codeOf(gone.result), saidYes(ran.result)]).toEqual(['Superseded', false])
  })

  test('that is full still takes its lowest number, and stores no refusal', () => {
    const harness = new SignedHarness({ limits: { sessionAnswerBytes: 10, sessionWindow: 8 } })
    harness.signed('ada', openAt(1))
    expect(harness.codes('ada', ...[9, 3, 2, 1].map((seq) => put('a', '1', numbered(1, seq))), cancel(1, 9))).toEqual([
      'LimitExceeded',
      'ok!',
      'LimitExceeded',
      'ok!',
      'LimitExceeded',
    ])
  })

  test('does not store the answer of the command that deletes its user', () => {
    const harness = new SignedHarness()
    harness.addUser('eve', 'root')
    const leave = call('auth', 'userDelete', encodeAuthArgs(['eve']), numbered(1, 1))
    expect(harness.codes('eve', openAt(1), leave, put('a', '1', numbered(1, 2)))).toEqual(['ok', 'ok', 'AuthFailed'])
    harness.flush()
    harness.restart()
  })
})

describe('the stored signed sessions', () => {
  test('are in hash and digest', () => {
    const [one, other] = [1, 2].map((seq) => {
      const harness = new SignedHarness()
      harness.signed('ada', cancel(200, seq))
      harness.flush()
      return harness
    })
    expect(one.hash()).not.toBe(other.hash())
    const key = [...one.disk.keys()].find((name) => name.startsWith('us') && name.endsWith('ada'))
    const digest = digestOf(one.disk)
    one.disk.set(key, other.disk.get(key))
    expect(digestOf(one.disk)).not.toBe(digest)
    expect(() => one.restart()).toThrow('wrong hash')
  })

  test('do not load with one record missing', () => {
    const harness = new SignedHarness()
    harness.flush()
    const keys = [...harness.disk.keys()].filter((key) => key.startsWith('u'))
    expect(keys).toHaveLength(6)
    for (const key of keys) {
      const value = harness.disk.get(key)
      harness.disk.delete(key)
      expect(() => harness.load()).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
      harness.disk.set(key, value)
    }
  })

  test('end with a restore, since no frame is valid in another cluster', () => {
    const harness = new SignedHarness()
    harness.flush()
    harness.machine = new Machine({ ...bftOptions, readBlock: () => undefined })
    for (const key of [...harness.disk.keys()].sort()) harness.machine.load(fromLatin1(key), harness.disk.get(key))
    harness.machine.finishLoad([])
    harness.setMembers(4)
    harness.flush()
    harness.restart()
    expect(harness.machine.sessionCount).toBe(0)
    openNow(harness, 'ada', 1)
  })
})
