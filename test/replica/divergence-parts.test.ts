/** The parts that compare states: the count of hashes, the search for the first call, and the messages. */
import { describe, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { Comparison } from '../../src/replica/divergence/comparison.ts'
import { decodeFrame } from '../../src/replica/divergence/frames.ts'
import { HashExchange } from '../../src/replica/divergence/hash-exchange.ts'
import { OriginSearch } from '../../src/replica/divergence/origin-search.ts'
import { RecentCalls } from '../../src/replica/divergence/recent-calls.ts'

describe('comparing hashes', () => {
  const three = { selfId: 1, voters: [1, 2, 3], quorum: 2, faulty: 0 }
  const four = { selfId: 1, voters: [1, 2, 3, 4], quorum: 3, faulty: 1 }

  /** This member has the hash `a` at index 10. Each letter of a peer is one report of its hash there. */
  function compared(peers: Record<number, string>) {
    const comparison = new Comparison(2)
    comparison.add({ index: 10, hash: 'a' })
    for (const [id, hashes] of Object.entries(peers))
      comparison.reports.set(Number(id), { samples: hashes.split('').map((hash) => ({ index: 10, hash })) })
    return comparison
  }

  test.each([
    ['no answer is no agreement', three, {}, 0, undefined],
    ['a quorum with this member agrees', three, { 2: 'a', 3: 'b' }, 10, undefined],
    ['a quorum without this member outvotes it', three, { 2: 'b', 3: 'b' }, 0, true],
    ['three states are a dispute', three, { 2: 'b', 3: 'c' }, 0, false],
    ['a hash that is sent twice counts once', three, { 2: 'bb' }, 0, false],
    ['learners have no say', three, { 4: 'b', 5: 'b', 6: 'a' }, 0, undefined],
    ['a learner is outvoted, too', { ...three, selfId: 4 }, { 1: 'b', 2: 'b' }, 0, true],
    ['one of four may lie against this member', four, { 2: 'a', 4: 'b' }, 0, undefined],
    ['one of four may lie in its favour', four, { 2: 'a', 3: 'b', 4: 'b' }, 0, false],
    ['three of four agree', four, { 2: 'a', 3: 'a', 4: 'b' }, 10, undefined],
  ])('%s', (_, electorate, peers, agreedIndex, isOutvoted) => {
    const comparison = compared(peers)
    expect(comparison.judge(electorate)?.isOutvoted).toBe(isOutvoted)
    expect(comparison.agreedIndex).toBe(agreedIndex)
  })

  test('an earlier agreement does not settle a later difference', () => {
    const comparison = compared({ 2: 'a' })
    comparison.add({ index: 11, hash: 'a' })
    comparison.reports.set(3, { samples: [{ index: 11, hash: 'b' }] })
    expect(comparison.judge(three)).toEqual({ index: 11, peers: [3], isOutvoted: false })
  })

  test('only some hashes are kept', () => {
    const comparison = compared({ 2: 'a' })
    for (const index of [11, 12]) comparison.add({ index, hash: 'a' })
    expect(comparison.matchWith(2)).toBeUndefined()
  })
})

describe('exchanging hashes', () => {
  function exchangeWithPeer() {
    const sent = []
    const peers = {
      linked: () => true,
      send: (_to, _channel, kind, payload) => sent.push({ kind, payload }) > 0,
    }
    const comparison = new Comparison()
    return { sent, comparison, exchange: new HashExchange(peers, () => [2], comparison) }
  }
  const machineAt = (appliedIndex: number) => ({
    appliedIndex,
    logTime: 0,
    stateHash: () => Uint32Array.of(1, 2, 3, 4),
  })

  test('nothing is sent once the end of an idle log is compared', () => {
    const { exchange, sent } = exchangeWithPeer()
    for (const nowMs of [0, 5_000, 60_000]) {
      exchange.paused(machineAt(7), nowMs)
      exchange.report({}, false)
      exchange.reported(2, decodeFrame(sent[0].payload))
      exchange.ask(nowMs, false)
    }
    expect(sent).toHaveLength(1)
  })

  test('malformed messages are refused', () => {
    for (const bytes of [[], [9], [0, 1], [1, 0], [2, 255, 255, 3]])
      expect(() => decodeFrame(Uint8Array.from(bytes))).toThrow(NitroError)
  })
})

describe('the search for the first call', () => {
  /** Two members make 30 calls, two in each entry, which differ from call `first` on. */
  function originOf(first: number, capacity: number) {
    const queue = []
    const [own, other] = [0, 1].map((member) => {
      const calls = new RecentCalls(capacity)
      const digest = (number: number) => (number < first ? number : number + 100 * member)
      for (let number = 2; number < 32; number++) {
        const call = { program: 'p', method: `m${number % 3}`, index: number >> 1, position: number % 2 }
        calls.ended(call, { digestBefore: digest(number - 1), digest: digest(number) })
      }
      return new OriginSearch(calls, (_, frame) => queue.push(frame) > 0, 3)
    })
    own.begin(2, 15)
    for (const frame of queue) {
      if (frame.type === 'probe') other.answer(1, frame.places)
      else own.answered(2, frame.calls)
    }
    return own.origin(0)
  }

  test('finds it wherever it is', () => {
    for (let first = 2; first < 32; first++)
      expect(originOf(first, 30)).toEqual({ program: 'p', method: `m${first % 3}`, index: first >> 1 })
  })

  test('blames no other call if the first one is forgotten, or if none differs', () => {
    expect([27, 28, 99].map((first) => originOf(first, 4)?.index)).toEqual([undefined, 14, undefined])
  })
})
