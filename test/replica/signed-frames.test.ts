/** How members queue, batch and vote on signed frames, and collect the signatures of their receipts. */
import { describe, expect, test } from 'vitest'
import { silentMetrics } from '../../base/index.ts'
import { EntryBuilder } from '../../execution/index.ts'
import { MerkleTree, decodeReceiptedAnswer } from '../../src/proofs/index.ts'
import { FrameQueue } from '../../src/replica/commands/frame-queue.ts'
import { isSignedFor } from '../../src/replica/commands/frames.ts'
import { Proposals } from '../../src/replica/commands/proposals.ts'
import { BatchBuilder } from '../../src/replica/simplex/batch-builder.ts'
import { makeBatch } from '../../src/replica/simplex/batches.ts'
import { frameVerdict } from '../../src/replica/simplex/frame-verdict.ts'
import { Pacer } from '../../src/replica/simplex/pacer.ts'
import { ReceiptCollector } from '../../src/replica/simplex/receipt-collector.ts'
import { nodeCrypto, nodeSignatures } from '../../src/disk/index.ts'
import { call } from '../execution/harness.ts'
import { signedFrame, signedGet } from '../support/frames.ts'
import { ManualClock, RecordingOwner, putCommand } from './support.ts'

const clusterId = new Uint8Array(32).fill(1)
const times = (count, item) => Array.from({ length: count }, () => item)
const frameOf = (count) => signedFrame(clusterId, times(count, signedGet('k')))

describe('a voter', () => {
  function verdictOn(commands, others = 'yes') {
    const builder = new EntryBuilder()
    for (const command of commands) builder.add(command)
    let verified = 0
    const isSigned = (frame) => ++verified > 0 && isSignedFor(clusterId, frame, nodeSignatures)
    return [frameVerdict(isSigned, makeBatch(builder.finish(0, 0), 9, 0, 1, nodeCrypto), others), verified]
  }

  test('verifies every frame of a batch, and stops at a wrong one', () => {
    const good = frameOf(1)
    expect(verdictOn([good, putCommand('k'), good])).toEqual(['yes', 2])
    const foreign = signedFrame(new Uint8Array(32), [signedGet('k')])
    const offCurve = good.with(10, good[10] ^ 1)
    const altered = good.with(good.length - 65, good.at(-65) ^ 1)
    const zeros = good.slice().fill(0, -64)
    for (const bad of [foreign, offCurve, altered, zeros]) expect(verdictOn([good, bad, good])).toEqual(['never', 2])
  })

  test('verifies nothing in a batch with too many frames or commands, or one that fails anyway', () => {
    expect(verdictOn(times(64, frameOf(16)))).toEqual(['yes', 64])
    expect(verdictOn(times(65, frameOf(1)))).toEqual(['never', 0])
    expect(verdictOn([frameOf(1024), putCommand('k')])).toEqual(['never', 0])
    expect(verdictOn([frameOf(1)], 'wait')).toEqual(['wait', 0])
    expect(verdictOn([frameOf(1)], 'conditional')).toEqual(['never', 0])
  })
})

describe('the maker of a batch', () => {
  function filled(commands, { left = Infinity, hidden = 0 } = {}) {
    const proposals = new Proposals(10_000)
    const owner = new RecordingOwner()
    for (const [tag, command] of commands.entries()) proposals.submit(command, owner, tag)
    const rate = left === Infinity ? 0 : 2
    const billing = { spendingOf: () => ({ commands: 0, fuel: 0, refused: 0 }) }
    // The first estimate of a command's price is 4,072.
    const machine = { logTime: 0, billing, buckets: { rate, limitsAll: true, leftOf: () => left * 4_072 } }
    const pacer = new Pacer({ memberStatus: { machine, selfId: 1 }, proposals, metrics: silentMetrics, now: () => 0 })
    pacer.tick()
    return pacer.fill(new BatchBuilder(), hidden).tags
  }

  test('keeps within the limits of voters', () => {
    expect(filled(times(70, frameOf(1)))).toHaveLength(64)
    expect(filled([frameOf(1000), ...times(30, putCommand('k'))])).toHaveLength(25)
    expect(filled([putCommand('k'), frameOf(1024)])).toHaveLength(1)
    expect(filled([frameOf(1024)])).toHaveLength(1)
  })

  test('pays for the commands in frames, and lets a frame of keep-alives overtake', () => {
    expect(filled(times(9, frameOf(10)), { left: 25 })).toHaveLength(3)
    expect(filled(times(9, frameOf(10)), { left: 25, hidden: 18 })).toHaveLength(1)
    const keepAlive = call('lease', 'keepAlive', Uint8Array.of(0))
    const frames = [
      [signedGet('k'), keepAlive],
      [keepAlive, keepAlive],
    ].map((inner) => signedFrame(clusterId, inner))
    expect(filled(frames, { left: 0 })).toEqual([1])
  })
})

test('a flood of frames is checked a few in each turn, and does not keep other connections out', () => {
  const time = new ManualClock()
  const checked = []
  const queue = new FrameQueue(time, (_, __, tag) => checked.push(tag), { perTurn: 2, perOwner: 3, waitingMax: 3 })
  const [flood, other] = [new RecordingOwner(), new RecordingOwner()]
  for (const tag of [1, 2, 3, 4, 5, 6]) queue.add(Uint8Array.of(), flood, tag)
  for (const tag of [10, 11]) queue.add(Uint8Array.of(), other, tag)
  expect([checked, flood.heard, other.heard]).toEqual([[1, 2], ['6 Overloaded no'], ['11 Overloaded no']])
  time.turn()
  expect(checked.slice(0, 4)).toEqual([1, 2, 3, 10])
  time.turn()
  expect(checked).toEqual([1, 2, 3, 10, 4, 5])
})

describe('the collector of signatures, among seven members', () => {
  const [right, wrong] = [1, 2].map((byte) => new Uint8Array(64).fill(byte))

  function setUp() {
    const clock = new ManualClock()
    const state = { applied: 0, verified: 0, heard: [] }
    const signers = {
      clusterId,
      votersOf: () => [1, 2, 3, 4, 5, 6, 7],
      isSignedBy: (_, __, ___, signature) => ++state.verified > 0 && signature[0] === 1,
    }
    const collector = new ReceiptCollector(
      { clock, metrics: silentMetrics, signers: () => signers, appliedIndex: () => state.applied, timeoutMs: 100 },
      { earlyMax: 2, heldBytesMax: 25 },
    )
    const owner = {
      completed(tag, result) {
        const { signatures } = decodeReceiptedAnswer(result.subarray(1)).head
        state.heard.push(`${tag} by ${signatures.map(({ signer }) => signer).join()}`)
      },
      failed(tag, { executed, message }) {
        state.heard.push(`${tag} ${executed}`)
        state.message = message
      },
    }
    const apply = (index) => {
      state.applied = index
      const tree = new MerkleTree((data) => nodeCrypto.sha256(data), [clusterId])
      const head = { epoch: 0, index, logTime: 0, wallTime: 0, leaves: 1, root: tree.root }
      const outcomes = [{ isStored: true, result: Uint8Array.of(0) }]
      collector.begin(head, tree, [{ owner, tag: index, first: 0, outcomes, sizeBytes: 10 }], {
        signer: 4,
        signature: right,
      })
    }
    return { apply, clock, collector, state }
  }

  test('answers once, with three valid signatures of different members, and gives each one attempt', () => {
    const { apply, collector, state } = setUp()
    collector.receive(7, 1, right)
    apply(1)
    for (const signature of [wrong, wrong, right]) collector.receive(2, 1, signature)
    collector.receive(7, 1, right)
    expect(state).toMatchObject({ heard: [], verified: 2 })
    for (const peer of [3, 5]) collector.receive(peer, 1, right)
    expect(state).toMatchObject({ heard: ['1 by 3,4,7'], verified: 3 })
  })

  test('lets a peer fill only its own room for early signatures', () => {
    const { apply, collector, state } = setUp()
    for (const index of [50, 51, 1]) collector.receive(2, index, right)
    for (const peer of [5, 6]) collector.receive(peer, 1, right)
    apply(1)
    expect(state.heard).toEqual(['1 by 4,5,6'])
    apply(51)
    collector.tick()
    for (const peer of [2, 5]) collector.receive(peer, 52, right)
    apply(52)
    expect(state.heard.at(-1)).toBe('52 by 2,4,5')
  })

  test('gives up at once when too many members have answered differently, and names the likely cause', () => {
    const { apply, collector, state } = setUp()
    apply(1)
    for (const peer of [1, 2, 3, 5]) collector.receive(peer, 1, wrong)
    expect(state.heard).toEqual([])
    collector.receive(6, 1, wrong)
    expect(state).toMatchObject({ heard: ['1 maybe'], message: expect.stringContaining('not deterministic') })
  })

  test('does not blame a program for what two liars sign', () => {
    const { apply, clock, collector, state } = setUp()
    apply(1)
    for (const peer of [1, 2]) collector.receive(peer, 1, wrong)
    clock.nowMs = 100
    collector.tick()
    expect(state.message).toContain('too few members')
  })

  test('keeps no more early signatures of a peer than its room holds', () => {
    const { apply, collector, state } = setUp()
    for (const index of [50, 51, 1]) collector.receive(2, index, right)
    apply(1)
    expect(state.verified).toBe(0)
  })

  test('gives up as "maybe" when too much waits, or for too long', () => {
    const { apply, clock, collector, state } = setUp()
    for (const index of [1, 2, 3]) apply(index)
    collector.tick()
    expect(state.heard).toEqual(['1 maybe'])
    clock.nowMs = 100
    collector.tick()
    expect(state.heard).toEqual(['1 maybe', '2 maybe', '3 maybe'])
  })
})
