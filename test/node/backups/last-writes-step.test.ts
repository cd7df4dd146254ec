import { describe, expect, test } from 'vitest'
import { initialState, step } from '../../../src/node/backups/last-writes-step.ts'
import type { Action, Input, View } from '../../../src/node/backups/last-writes-step.ts'

const point = (index: number) => ({ index, revision: index })
const stays = { staysWithoutSelf: true, dependsOnSelf: false, hasLeft: false }
const last = { majority: { ...stays, staysWithoutSelf: false, dependsOnSelf: true } }
const leftBehind = { majority: { ...last.majority, hasLeft: true } }
const chain = { stage: 'changes', hasChain: true, shipped: point(8) } as const
const caughtUp = { shipped: point(10) }
const peer = (status: Partial<View['peers'][number]>) => ({
  peers: [{ id: 3, stage: 'idle', shippedIndex: 0, shippedRevision: 0, neededIndex: 0, ...status } as const],
})

/** A follower without a chain, in a cluster that can do without it. */
const follower: View = {
  nowMs: 0,
  selfId: 2,
  isLeader: false,
  reachesLeader: true,
  isSoleVoter: false,
  majority: stays,
  hasServed: true,
  applied: point(10),
  stage: 'idle',
  hasChain: false,
  shipped: undefined,
  peers: [],
}

/** The time, the input, what has changed in the view, and the expected phase and actions, except for reports. */
type Row = readonly [ms: number, input: Input['type'] | 'finish at once', changes: Partial<View>, expected: string]

function inputOf(name: Row[1], view: View): Input {
  if (name === 'finish' || name === 'finish at once') return { type: 'finish', view, mayWait: name === 'finish' }
  return { type: name, view, nowMs: view.nowMs, retryAtMs: view.nowMs + 500 }
}

function nameOf(action: Action): string {
  if (action.type !== 'logMissing') return action.type
  return action.message.includes('keep this data directory') ? 'giveUp' : 'warn'
}

const begins = 'awaitingArchive stopAnswering hurry beginChain'
const waits = 'awaitingArchive hurry'

const stories: Record<string, readonly Row[]> = {
  'ends a chain that nobody needs': [[0, 'review', chain, 'serving endUnclaimedChain']],
  'ships at once what a peer needs': [[0, 'review', { ...chain, ...peer({ neededIndex: 9 }) }, 'serving hurry']],
  'begins one chain when it is left behind': [
    [0, 'review', leftBehind, 'serving hurry beginChain'],
    [100, 'review', {}, 'serving hurry'],
  ],
  'ships while it waits for a successor, and warns once of a stall': [
    [0, 'review', { ...last, ...chain }, 'serving endUnclaimedChain'],
    [0, 'close', {}, 'handingOver'],
    [0, 'review', {}, 'handingOver hurry'],
    [4_999, 'review', {}, 'handingOver hurry'],
    [5_000, 'review', {}, 'handingOver hurry beginChain warn'],
    [5_100, 'review', {}, 'handingOver hurry'],
  ],
  'stops at once if the cluster goes on, and then does nothing': [
    [0, 'finish', {}, 'done'],
    [10, 'review', leftBehind, 'done'],
  ],
  'first ships the changes of its own chain': [
    [0, 'finish', chain, 'shippingOwnChanges hurry'],
    [10, 'poll', { applied: point(12), ...caughtUp }, 'done'],
  ],
  'gives its own changes five seconds': [
    [0, 'finish', chain, 'shippingOwnChanges hurry'],
    [4_999, 'poll', {}, 'shippingOwnChanges hurry'],
    [5_000, 'poll', {}, 'done'],
  ],
  'stays if it has become the last meanwhile': [
    [0, 'finish', chain, 'shippingOwnChanges hurry'],
    [10, 'poll', { ...last, ...caughtUp, applied: point(12) }, 'awaitingArchive hurry stopAnswering hurry'],
  ],
  'stops answering as the last, and needs only what it had applied by then': [
    [0, 'finish', last, begins],
    [10, 'chainBegun', {}, 'awaitingArchive'],
    [20, 'poll', { ...chain, applied: point(12) }, waits],
    [30, 'review', caughtUp, 'awaitingArchive'],
    [30, 'poll', {}, 'done'],
  ],
  'ships as a leader that could not hand over, but for five seconds only': [
    [0, 'finish', { isLeader: true }, begins],
    [5_000, 'poll', { stage: 'base' }, 'done hurry'],
  ],
  'ships if it reaches no leader': [[0, 'finish', { reachesLeader: false }, begins]],
  'ships as a sole voter without discovery': [[0, 'finish', { majority: undefined, isSoleVoter: true }, begins]],
  'does not ship as another voter without discovery': [[0, 'finish', { majority: undefined, isLeader: true }, 'done']],
  'does not ship if it has never served': [[0, 'finish', { ...last, hasServed: false }, 'done']],
  "waits for its peers' reports before it begins a chain": [
    [0, 'finish', { ...last, ...peer({ neededIndex: 10 }) }, 'awaitingArchive stopAnswering hurry'],
    [49, 'poll', {}, waits],
    [50, 'poll', {}, `${waits} beginChain`],
  ],
  'leaves the chain to a peer that goes first, until that makes no progress': [
    [0, 'finish', { ...last, ...peer({ neededIndex: 11 }) }, 'awaitingArchive stopAnswering hurry'],
    [50, 'poll', {}, waits],
    [60, 'poll', peer({ id: 1, neededIndex: 10 }), waits],
    [70, 'poll', peer({ stage: 'changes' }), waits],
    [5_000, 'poll', {}, `${waits} beginChain warn`],
  ],
  'does not count on the chain of a peer that cannot catch up': [
    [0, 'finish', { ...last, ...peer({ stage: 'changes', neededIndex: 9 }) }, 'awaitingArchive stopAnswering hurry'],
    [50, 'poll', { reachesLeader: false }, `${waits} beginChain`],
  ],
  'stays for a peer that its chain can serve, and then lets its last report leave': [
    [
      0,
      'finish',
      { ...last, ...chain, ...caughtUp, ...peer({ neededIndex: 11 }) },
      'awaitingArchive stopAnswering hurry',
    ],
    [10, 'poll', { reachesLeader: false }, 'sendingLastReport hurry'],
    [10, 'finish', {}, 'sendingLastReport'],
    [20, 'poll', {}, 'done'],
  ],
  'tries again after a refusal, and gives up after five seconds of them': [
    [0, 'finish', last, begins],
    [10, 'chainFailed', {}, 'awaitingArchive'],
    [509, 'poll', {}, waits],
    [510, 'poll', {}, `${waits} beginChain`],
    [5_000, 'poll', { stage: 'base' }, waits],
    [5_010, 'chainFailed', {}, 'awaitingArchive'],
    [5_020, 'poll', { stage: 'idle' }, 'done hurry warn giveUp'],
  ],
  'forgets the pause after an earlier refusal when it stops': [
    [0, 'review', leftBehind, 'serving hurry beginChain'],
    [10, 'chainFailed', {}, 'serving'],
    [20, 'finish', {}, begins],
  ],
  'gives up an upload that hangs after 15 seconds': [
    [0, 'finish', { ...last, ...chain }, 'awaitingArchive stopAnswering hurry'],
    [1_000, 'poll', { shipped: point(9) }, waits],
    [15_999, 'poll', {}, `${waits} beginChain warn`],
    [16_000, 'poll', {}, 'done hurry giveUp'],
  ],
  'gives a full backup 110 seconds from the first call of close': [
    [0, 'close', {}, 'handingOver'],
    [30_000, 'finish', last, begins],
    [109_999, 'poll', { stage: 'base' }, waits],
    [110_000, 'poll', {}, 'done hurry giveUp'],
  ],
  'gives up at once if nobody has a state to ship': [
    [0, 'finish', { ...last, stage: 'unable' }, 'done stopAnswering hurry giveUp'],
  ],
  'begins no chain without a handover': [[0, 'finish at once', last, 'done stopAnswering hurry giveUp']],
  'reports no loss without a handover while a peer ships': [
    [0, 'finish at once', { ...last, ...peer({ stage: 'changes' }) }, 'done stopAnswering hurry'],
  ],
  'is hurried by a second close': [
    [0, 'finish', last, begins],
    [10, 'finish at once', { stage: 'base' }, 'awaitingArchive'],
    [20, 'poll', {}, 'done hurry giveUp'],
  ],
}

describe('a member', () => {
  test.each(Object.entries(stories))('%s', (_, rows) => {
    let state = initialState
    let view = follower
    const seen = rows.map(([nowMs, name, changes]) => {
      view = { ...view, ...changes, nowMs }
      const before = structuredClone(state)
      const next = step(state, inputOf(name, view))
      expect(state).toEqual(before)
      state = next.state
      return [state.phase.name, ...next.actions.map(nameOf).filter((one) => one !== 'report')].join(' ')
    })
    expect(seen).toEqual(rows.map((row) => row[3]))
  })

  test('reports what it needs, and the newest point that anybody has shipped', () => {
    const view = { ...follower, ...leftBehind, ...chain, ...peer({ shippedIndex: 9, shippedRevision: 5 }) }
    expect(step(initialState, { type: 'review', view }).actions.at(-1)).toEqual({
      type: 'report',
      status: { stage: 'changes', shippedIndex: 9, shippedRevision: 5, neededIndex: 10 },
    })
  })
})
