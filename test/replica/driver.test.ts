import { expect, test } from 'vitest'
import { emptyBytes, silentLogger } from '../../base/index.ts'
import { localAppendThread, localApplyThread, newMessage } from '../../consensus/index.ts'
import type { Message, RawNode, Ready } from '../../consensus/index.ts'
import { Driver } from '../../src/replica/raft/driver.ts'
import type { LogWriter } from '../../src/replica/raft/log-writer.ts'
import type { Outbox } from '../../src/replica/raft/outbox.ts'
import { ManualClock } from './support.ts'

const tickMs = 50

/** Sets up the driver with a fake Raft core that records its input and returns scripted Readys. */
function setUp() {
  const told: string[] = []
  const readies: Partial<Ready>[] = []
  const time = new ManualClock()
  const core = {
    id: 1,
    step(message: Message) {
      told.push(`step ${message.type} from ${message.from}`)
      return 'ok'
    },
    tick: () => void told.push('tick'),
    hasReady: () => readies.length > 0,
    ready: () => ({ messages: [], readStates: [], ...readies.shift() }),
  }
  const outbox = {
    add: (message: Message, logTimeMs: number) =>
      void told.push(`out ${message.type} to ${message.to} at ${logTimeMs}`),
    flush: () => void told.push('flush'),
  }
  const writer = {
    push: (append: Message | undefined, held: readonly Message[]) =>
      void told.push(`write ${append?.type ?? 'nothing'} holding ${held.map(({ type }) => type).join()}`),
  }
  const late: number[] = []
  const load = { isBusy: false, hasWaiting: false }
  const driver = new Driver(
    core as unknown as RawNode,
    { clock: time, scheduler: time, logger: silentLogger },
    tickMs,
    outbox as unknown as Outbox,
    {
      beforeReady: () => void told.push('propose'),
      softState: ({ role }) => void told.push(`role ${role}`),
      readState: (_context, index) => void told.push(`read ${index}`),
      apply: () => void told.push('apply'),
      restoring: (index) => void told.push(`restoring ${index}`),
      sendSnapshot: ({ to }) => void told.push(`snapshot for ${to}`),
      ticked: (lateMs) => void late.push(lateMs),
      mayTick: () => true,
      maySend: () => true,
      timeMs: () => 7,
      isBusyBeyond: () => load.isBusy,
      hasWaiting: () => load.hasWaiting,
      failed: (error) => void told.push(`failed ${String(error)}`),
    },
  )
  driver.start(writer as unknown as LogWriter)
  time.allTurns()
  told.length = 0
  /** Runs a turn in which the core emits these messages. Returns the messages sent in that turn. */
  const turn = (...messages: Message[]): string[] => {
    readies.push({ messages })
    driver.wake()
    told.length = 0
    time.turn()
    return told.filter((line) => line.startsWith('out'))
  }
  return { driver, time, told, readies, late, core, load, turn }
}

function appendOf(to: number, count: number): Message {
  const entries = Array.from({ length: count }, (_, at) => ({
    index: at + 1,
    term: 1,
    type: 'normal' as const,
    data: emptyBytes,
  }))
  return Object.assign(newMessage('MsgApp', to), { entries })
}

const from = (id: number, type: Message['type'] = 'MsgHeartbeat'): Message =>
  Object.assign(newMessage(type, 1), { from: id })

test('what arrives is stepped at once; a turn ticks, then proposes, then hands out', () => {
  const { driver, time, told, readies } = setUp()
  driver.receive(from(2))
  time.pass(tickMs)
  driver.receive(from(3))
  readies.push({ messages: [newMessage('MsgHeartbeatResp', 2)] })
  time.turn()
  expect(told).toEqual([
    'step MsgHeartbeat from 2',
    'step MsgHeartbeat from 3',
    ...['tick', 'propose', 'out MsgHeartbeatResp to 2 at 7', 'flush'],
  ])
})

test('a tick that is late counts once, and the next one is a whole tick away', () => {
  const { time, told, late } = setUp()
  time.pass(10_000)
  time.allTurns()
  time.pass(0)
  time.allTurns()
  expect(told.filter((line) => line === 'tick').length).toBe(1)
  expect(late).toEqual([10_000 - tickMs])
  time.pass(tickMs - 1)
  time.allTurns()
  expect(late.length).toBe(1)
  time.pass(1)
  time.allTurns()
  expect(late).toEqual([9_950, 0])
})

test('a tick that is half a tick late is followed by one a whole tick away: what arrived with it is not older than it is', () => {
  const { time, late } = setUp()
  time.pass(1.5 * tickMs)
  time.allTurns()
  time.pass(tickMs - 1)
  time.allTurns()
  expect(late).toEqual([tickMs / 2])
  time.pass(1)
  time.allTurns()
  expect(late).toEqual([tickMs / 2, 0])
})

test('ticks that are a little late do not slow the clock down', () => {
  const { time, late } = setUp()
  for (let i = 0; i < 10; i++) {
    time.pass(tickMs)
    time.nowMs += 5
    time.turn()
    time.nowMs -= 5
  }
  expect(late).toEqual(Array.from({ length: 10 }, () => 5))
})

test('appends, heartbeats and reads leave at once; vote requests go with the write; committed entries come last', () => {
  const { driver, time, told, readies } = setUp()
  const types = ['MsgApp', 'MsgHeartbeat', 'MsgReadIndex', 'MsgVote', 'MsgPreVote', 'MsgSnap'] as const
  const messages = types.map((type) => newMessage(type, 2))
  messages[0] = appendOf(2, 1)
  messages.push(newMessage('MsgStorageAppend', localAppendThread), newMessage('MsgStorageApply', localApplyThread))
  readies.push({
    messages,
    softState: { lead: 1, role: 'leader' },
    readStates: [{ index: 9, context: new Uint8Array(1) }],
  })
  driver.wake()
  time.turn()
  expect(told).toEqual([
    ...[
      'propose',
      'role leader',
      'read 9',
      'out MsgApp to 2 at 7',
      'out MsgHeartbeat to 2 at 7',
      'out MsgReadIndex to 2 at 7',
    ],
    ...['snapshot for 2', 'write MsgStorageAppend holding MsgVote,MsgPreVote', 'flush', 'apply'],
  ])
})

test('commits are told at the end of the turn; while commands are under way with the next entries, or after 5 ms', () => {
  const { time, told, load, turn } = setUp()
  load.isBusy = true
  expect(turn(appendOf(2, 0), appendOf(3, 0))).toEqual([])
  expect(turn(appendOf(2, 1))).toEqual(['out MsgApp to 2 at 7'])
  load.isBusy = false
  expect(turn()).toEqual(['out MsgApp to 3 at 7'])
  expect(turn(appendOf(2, 0))).toEqual(['out MsgApp to 2 at 7'])
  expect(turn()).toEqual([])
  load.isBusy = true
  expect(turn(appendOf(2, 0))).toEqual([])
  told.length = 0
  time.pass(4)
  time.allTurns()
  expect(told).toEqual([])
  time.pass(1)
  time.allTurns()
  expect(told).toEqual(['propose', 'out MsgApp to 2 at 7', 'flush'])
})

test('after sixteen commits that entries followed at once the next is told with them, or after 2 ms, and then at once again', () => {
  const { time, told, turn } = setUp()
  const put = (thinkMs: number): number => {
    time.pass(thinkMs)
    turn(appendOf(2, 1))
    return turn(appendOf(2, 0)).length
  }
  expect(Array.from({ length: 17 }, () => put(1)).join('')).toBe('11111111111111110')
  expect(put(2)).toBe(0)
  told.length = 0
  time.pass(1)
  time.allTurns()
  expect(told).toEqual([])
  time.pass(1)
  time.allTurns()
  expect(told).toEqual(['propose', 'out MsgApp to 2 at 7', 'flush'])
  expect(put(1)).toBe(1)
  expect(Array.from({ length: 40 }, () => put(3)).includes(0)).toBe(false)
})

test('who leads no more does not tell what it held back', () => {
  const { driver, time, told, readies, load } = setUp()
  load.isBusy = true
  readies.push({ messages: [appendOf(2, 0)] })
  driver.wake()
  time.turn()
  load.isBusy = false
  readies.push({ softState: { lead: 2, role: 'follower' } })
  driver.wake()
  time.turn()
  expect(told.filter((line) => line.startsWith('out'))).toEqual([])
})

test('an answered read brings another turn, so that reads which came meanwhile do not wait for a tick', () => {
  const { driver, time, told, readies } = setUp()
  readies.push({ readStates: [{ index: 9, context: new Uint8Array(1) }] })
  driver.wake()
  time.turn()
  told.length = 0
  time.turn()
  expect(told).toEqual(['propose', 'flush'])
})

test('of what a write releases, our own messages are stepped and the others leave at once', () => {
  const { driver, time, told } = setUp()
  driver.release([from(1, 'MsgStorageAppendResp'), newMessage('MsgAppResp', 2)])
  driver.release([])
  expect(told).toEqual(['step MsgStorageAppendResp from 1', 'out MsgAppResp to 2 at 7', 'flush'])
  time.allTurns()
  expect(told).toHaveLength(3)
})

test('the answer to a commit notification, which repeats an acknowledgement, stays here', () => {
  const { driver, told } = setUp()
  for (const index of [4, 4, 5]) driver.release([{ ...newMessage('MsgAppResp', 2), term: 1, index }])
  expect(told.filter((line) => line.startsWith('out'))).toHaveLength(2)
})

test('a message from which nothing follows brings no turn; what it leads to does, and so do commands that wait for a write', () => {
  const { driver, time, told, readies, load } = setUp()
  driver.receive(from(2))
  driver.release([from(1, 'MsgStorageApplyResp')])
  time.allTurns()
  expect(told).toEqual(['step MsgHeartbeat from 2', 'step MsgStorageApplyResp from 1'])
  readies.push({ messages: [newMessage('MsgAppResp', 2)] })
  driver.receive(from(2))
  time.allTurns()
  expect(told.slice(3)).toEqual(['propose', 'out MsgAppResp to 2 at 7', 'flush'])
  load.hasWaiting = true
  driver.release([from(1, 'MsgStorageAppendResp')])
  time.allTurns()
  expect(told.slice(7)).toEqual(['propose', 'flush'])
})

test('a broken invariant in the core ends the driver once', () => {
  const { driver, time, told, core } = setUp()
  core.step = () => {
    throw new Error('acknowledged entries are gone')
  }
  driver.receive(from(2))
  time.allTurns()
  driver.receive(from(2))
  time.pass(1_000)
  time.allTurns()
  expect(told).toEqual(['failed Error: acknowledged entries are gone'])
})
