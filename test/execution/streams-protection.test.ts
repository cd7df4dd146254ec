/** What the machine keeps for groups and their dead letters, how it settles single letters, and whose groups they are. */
import { describe, expect, test } from 'vitest'
import { present, text, utf8 } from '../../base/index.ts'
import {
  encodeAppendArgs,
  encodeBuryArgs,
  encodeGroupAt,
  encodeMoveArgs,
  encodeTxnArgs,
  flagsUpTo,
  retriedFor,
  streamPermissionKey,
} from '../../execution/index.ts'
import { pendingDeadLetters, retryDeadLetters } from '../../src/platform/service/codec.ts'
import { activateCommand } from '../support/activation.ts'
import { AuthHarness } from './auth/harness.ts'
import { StreamHarness } from './streams-harness.ts'

const name = 'shop/orders'
const dead = `${name}.dead.g`
const monthMs = 30 * 86_400_000
const flagOn = activateCommand({ programs: [], flags: [27] })

/** Each event is a block, and the default size limit leaves one. */
async function scene(settings = {}, lastFlag = 27, streamSizes = {}) {
  const box = new StreamHarness({ streamSizes: { blockBytes: 1, retainBytes: 1, ...streamSizes } }, [
    ...flagsUpTo(lastFlag),
  ])
  const { streams } = box
  await streams.set(name, { partitions: 2, ...settings })
  await streams.begin(name, 'g', 1)
  const pass = (ms: number): void => {
    box.flush()
    box.restart()
    box.apply([], (box.logTime += ms), (box.wallTime += ms))
  }
  const fill = async (values = 'abcd') => {
    for (const value of values) await streams.append(name, [{ value, key: 'k' }])
  }
  const moveTo = (next: number) =>
    streams.move(
      name,
      'g',
      [0, 1].map((partition) => ({ partition, next })),
    )
  const bury = async (values = 'abcd') => {
    await fill(values)
    for (const event of await box.all(name)) await streams.bury(name, 'g', event, { attempts: 1, reason: 'no' })
    await moveTo(values.length + 1)
  }
  const waiting = async () => {
    const { first, settled, count } = await pendingDeadLetters(streams, dead, {})
    const letters = (await box.all(dead)).filter(({ sequence }) => sequence >= first && !settled.has(sequence))
    expect(count).toBe(letters.length)
    return letters.map(({ value }) => text(value)).join('')
  }
  const retryAll = () => retryDeadLetters(box, { stream: name, group: 'g', which: 'all' }, {})
  return { box, streams, pass, fill, moveTo, bury, waiting, retryAll }
}

describe('retention', () => {
  test('the default limits keep what a group has not handled, and drop it afterwards', async () => {
    const { box, pass, fill, moveTo } = await scene()
    await fill()
    pass(monthMs)
    expect(await box.values(name)).toEqual('abcd'.split(''))
    expect(box.machine.streams.nextExpiry(box.logTime)).toBe(Infinity)
    await moveTo(3)
    pass(1_000)
    expect(await box.values(name)).toEqual('cd'.split(''))
  })

  test.each([
    [{ retainBytes: 1 }, ['d']],
    [{ retainMs: 1_000 }, []],
  ])('the limit %j, which somebody has set, drops it', async (settings, left) => {
    const { box, pass, fill } = await scene(settings)
    await fill()
    pass(monthMs)
    expect(await box.values(name)).toEqual(left)
  })

  test('a group that declines the protection holds nothing, and a removed one no longer does', async () => {
    const { box, streams, pass, fill } = await scene()
    await streams.begin(name, 'other', 1)
    await streams.retainBacklog(name, 'g', false)
    await fill()
    expect(box.machine.streams.overfull().get(name)).toEqual({ group: 'other', holds: 'backlog' })
    await streams.remove(name, { group: 'other' })
    pass(monthMs)
    expect(await box.values(name)).toEqual([])
  })

  test.each([
    ['is protected once a consumer asks for it', true, 4],
    ['holds nothing if it is forgotten', false, 0],
  ])('a group from before the flag %s', async (_, isConsumed, left) => {
    const { box, streams, pass, fill } = await scene({}, 26)
    await streams.retainBacklog(name, 'g', true)
    await expect(streams.protect(name, 'g', false)).rejects.toMatchObject({ code: 'UnknownProgram' })
    await fill()
    box.run(flagOn)
    if (isConsumed) await streams.protect(name, 'g', false)
    pass(monthMs)
    expect(await box.values(name)).toHaveLength(left)
  })

  test('a backlog that was retained in place of protection gives way to a limit that is set later', async () => {
    const { box, streams, fill } = await scene({}, 26)
    await streams.retainBacklog(name, 'g', true)
    box.run(flagOn)
    await streams.protect(name, 'g', false)
    await streams.set(name, { retainBytes: 1 })
    await fill()
    expect(await box.values(name)).toEqual(['d'])
  })

  test('a group does not hold the audit stream', async () => {
    const { box, streams, pass } = await scene()
    await streams.append('nitro/audit', [{ value: 'login' }])
    await streams.begin('nitro/audit', 'g', 1)
    pass(monthMs)
    expect(await box.values('nitro/audit')).toEqual([])
  })
})

describe('dead letters', () => {
  test('outlast the default limits and a group that only watches them, until they are retried', async () => {
    const { box, streams, pass, bury, retryAll } = await scene()
    await bury()
    await streams.begin(dead, 'alerts', 'end')
    pass(monthMs)
    expect(await box.values(dead)).toEqual('abcd'.split(''))
    expect(box.machine.streams.overfull().get(name)).toEqual({ group: 'g', holds: 'dead letters' })
    expect(await retryAll()).toBe(4)
    pass(monthMs)
    expect(await box.values(dead)).toEqual([])
  })

  test('are settled singly in any order, each once, and are then left out by a retry of all', async () => {
    const { box, streams, pass, bury, waiting, retryAll } = await scene()
    await bury('abcde')
    expect(await streams.retryLetter(name, 'g', 4)).toBe(true)
    expect(await streams.discardLetter(name, 'g', 2)).toBe(true)
    pass(monthMs)
    expect(await waiting()).toBe('ace')
    for (const sequence of [0, 2, 4, 6]) expect(await streams.retryLetter(name, 'g', sequence)).toBe(false)
    await streams.discardLetter(name, 'g', 1)
    pass(1_000)
    expect(await box.values(dead)).toEqual('cde'.split(''))
    expect(await retryAll()).toBe(2)
    expect(await waiting()).toBe('')
    expect((await box.all(name)).map((event) => `${text(event.value)} ${retriedFor(event)}`)).toEqual([
      'd g',
      'c g',
      'e g',
    ])
    expect(box.machine.streams.groups.waitingKeys).toBe(0)
  })

  test('can always be settled from the oldest on, however many are settled ahead', async () => {
    const { streams, bury, waiting } = await scene({}, 27, { waitingKeys: 1 })
    await bury()
    await streams.discardLetter(name, 'g', 2)
    await expect(streams.retryLetter(name, 'g', 4)).rejects.toThrow('retry or discard the oldest first')
    await streams.discardLetter(name, 'g', 1)
    await streams.retryLetter(name, 'g', 4)
    expect(await waiting()).toBe('c')
  })

  test('are not retried for a group that was removed, which would lose them', async () => {
    const { streams, bury, waiting, retryAll } = await scene()
    await bury()
    await streams.remove(name, { group: 'g' })
    await expect(streams.retryLetter(name, 'g', 1)).rejects.toMatchObject({ code: 'NotFound' })
    await expect(retryAll()).rejects.toMatchObject({ code: 'NotFound' })
    expect(await waiting()).toBe('abcd')
  })

  test('are settled by a group with the name of theirs, whose offsets a retry moves too', async () => {
    const { box, streams, bury, waiting, retryAll } = await scene()
    await bury()
    await streams.begin(dead, 'g', 1)
    const { partition } = present((await box.all(dead))[0], 'a letter')
    await streams.move(dead, 'g', [{ partition, next: 3 }])
    expect(await waiting()).toBe('cd')
    await expect(streams.retryLetter(name, 'g', 4)).rejects.toThrow('only all together')
    expect(await retryAll()).toBe(2)
    expect(await streams.move(dead, 'g', [{ partition, next: 5 }])).toBe(false)
  })
})

describe('with authentication', () => {
  const program = 'nitro streams'
  const [stream, group] = [utf8(name), utf8('g')]
  const move = encodeMoveArgs({ stream, group, moves: [{ partition: 1, next: 2, attempts: 0 }] })
  const burial = { sequence: 1, attempts: 1, reason: utf8('no') }
  const requests = [
    [program, 'move', move],
    [program, 'bury', encodeBuryArgs({ stream, group, event: { value: utf8('a'), burial } })],
    [program, 'retainBacklog', encodeGroupAt(stream, group, 0)],
    [
      'kv',
      'txn',
      encodeTxnArgs({ conditions: [], success: [{ kind: 'stream', method: 'move', args: move }], failure: [] }),
    ],
  ] as const

  /** Ada has created the group. She and Bob may join consumers, Eve may only read, and the service may write. */
  function users(lastFlag = 27) {
    const box = new AuthHarness()
    box.run(activateCommand({ programs: [], flags: [...flagsUpTo(lastFlag)] }))
    const prefix = streamPermissionKey(name)
    for (const user of ['ada', 'bob', 'eve', 'service']) {
      box.addUser(user)
      box.grant(user, user === 'service' ? 'readwrite' : 'read', prefix, `${prefix}~`)
      if (user !== 'eve') box.grant(user, 'readwrite', 'shop/', 'shop0')
    }
    box.enable()
    box.for('service', program, 'append', encodeAppendArgs(stream, [{ value: utf8('a') }]))
    expect(box.for('ada', program, 'move', encodeMoveArgs({ stream, group, begin: 1 }))).toBe('ok')
    box.flush()
    box.restart()
    return box
  }

  test.each(requests)('%s %s is for the owner of a group and for writers, also after a restart', (...request) => {
    const codes = ['eve', 'bob', 'ada', 'service'].map((user) => users().for(user, ...request))
    expect(codes).toEqual(['PermissionDenied', 'PermissionDenied', 'ok', 'ok'])
    expect(users(26).for('eve', ...request)).toBe('ok')
  })

  test('a group from before the flag goes to the first of its consumers, and not to a mere reader', () => {
    const box = users(26)
    box.run(flagOn)
    const codes = ['eve', 'ada', 'bob'].map((user) => box.for(user, program, 'move', move))
    expect(codes).toEqual(['PermissionDenied', 'ok', 'PermissionDenied'])
  })

  test("a reader cannot settle the dead letters of another user's group", () => {
    const box = users()
    box.for('ada', ...requests[1])
    for (const settling of ['retried', 'g']) {
      const begin = encodeMoveArgs({ stream: utf8(dead), group: utf8(settling), begin: 0 })
      expect(['bob', 'ada'].map((user) => box.for(user, program, 'move', begin))).toEqual(['PermissionDenied', 'ok'])
    }
    for (const method of ['retryLetter', 'discardLetter'])
      expect(box.for('bob', program, method, encodeGroupAt(stream, group, 1))).toBe('PermissionDenied')
  })
})
