/** Tests the rules by which the machine of a BFT cluster runs draws, with members whose statements are scripted. */
import { expect, test } from 'vitest'
import { ByteReader, concatBytes, emptyBytes, encodeValue, utf8 } from '../../base/index.ts'
import { drawsTable } from '../../execution/dispatch/draws.ts'
import { Draws } from '../../execution/draws/draws.ts'
import { awaitedIn, holdersNeeded, thresholdOf } from '../../execution/index.ts'
import { State } from '../../execution/keys/state.ts'
import { advanceRounds, roundsDueMs } from '../../execution/programs/draws.ts'

const idsUpTo = (length: number): number[] => Array.from({ length }, (_, at) => at + 1)

class ScriptedCluster {
  readonly draws = new Draws(new State(() => undefined, 1 << 20), 8)
  readonly makers = { areRequired: true, current: 0, members: idsUpTo(4).map((id) => ({ id })) }
  readonly leases = { logTime: 0 }
  readonly space = { growth: () => undefined }
  configuration = () => new Uint8Array(33).fill(7)

  get ceremony() {
    return this.draws.ceremony
  }

  get dueInMs(): number {
    return roundsDueMs(this, this.configuration()) - this.leases.logTime
  }

  pass(ms: number): void {
    this.leases.logTime += ms
    advanceRounds(this, this.configuration())
  }

  changeMembers(ids: number[]): void {
    this.makers.members = ids.map((id) => ({ id }))
    this.pass(0)
  }

  run(maker: number, method: string, args: Uint8Array): void {
    this.makers.current = maker
    drawsTable.commands[method].handler(this, new ByteReader(args), false)
  }

  say(by: number, method: string, fields: object): void {
    this.run(by, method, concatBytes([new Uint8Array(64), encodeValue({ by, ...fields })]))
  }

  want(by: number, fields = {}): void {
    this.say(by, 'want', { cluster: emptyBytes, rounds: this.ceremony.rounds, lost: 0, ...fields })
  }

  /** Runs the current round to its end. The members of `silent` say nothing in the last phase. */
  finishRound(...silent: number[]): void {
    const { rounds } = this.ceremony
    while (this.ceremony.round !== null && this.ceremony.rounds === rounds) {
      const { members, phase } = this.ceremony.round
      const commitments = new Uint8Array(96 * thresholdOf(this.ceremony.round))
      const fields = { keys: utf8('k'), deals: true, unable: '', commitments, proof: emptyBytes, sealed: [] }
      const speakers = awaitedIn(this.ceremony).filter((id) => phase !== 'hold' || !silent.includes(id))
      for (const by of speakers) this.say(by, 'speak', { ...fields, good: members, round: rounds, phase })
      if (this.ceremony.round?.phase === phase) this.pass(this.dueInMs)
    }
  }
}

function withKey(): ScriptedCluster {
  const cluster = new ScriptedCluster()
  cluster.want(1)
  cluster.finishRound()
  return cluster
}

test('the threshold is f + 1, and a sharing needs n - f holders', () => {
  const committees = [1, 4, 6, 7, 10].map((size) => ({ members: idsUpTo(size), isBft: true }))
  expect(committees.map(thresholdOf)).toEqual([1, 2, 2, 3, 4])
  expect(committees.map(holdersNeeded)).toEqual([1, 3, 5, 5, 7])
})

test('a change of members writes nothing in a cluster that never drew', () => {
  const cluster = new ScriptedCluster()
  cluster.changeMembers(idsUpTo(5))
  expect([cluster.draws.isBegun, cluster.dueInMs]).toEqual([false, Infinity])
})

test('a change of members replaces the round under way, and nobody waits for the holder that left', () => {
  const cluster = withKey()
  cluster.want(2)
  cluster.changeMembers([2, 3, 4, 5])
  cluster.finishRound()
  expect(cluster.ceremony.shared).toMatchObject({ round: 3, key: 1, holders: [2, 3, 4, 5] })
  expect(cluster.leases.logTime).toBe(0)
})

test('the old sharing stays while only four of seven hold the new one', () => {
  const cluster = withKey()
  cluster.changeMembers(idsUpTo(7))
  cluster.finishRound(5, 6, 7)
  expect(cluster.ceremony.shared?.round).toBe(1)
  cluster.finishRound(6, 7)
  expect(cluster.ceremony.shared).toMatchObject({ round: 3, holders: idsUpTo(5) })
})

test('failed rounds are repeated with twice the time up to a limit, and a complete one resets the time', () => {
  const cluster = new ScriptedCluster()
  cluster.want(1)
  for (const ms of [3_000, 6_000, 12_000, 24_000, 48_000]) {
    expect(cluster.dueInMs).toBe(ms)
    cluster.pass(ms)
  }
  expect(cluster.dueInMs).toBe(Infinity)
  cluster.want(1)
  expect(cluster.dueInMs).toBe(48_000)
  cluster.finishRound()
  cluster.want(2)
  expect(cluster.dueInMs).toBe(3_000)
})

test('each member gets one round a minute, and none aborts the round of another', () => {
  const cluster = withKey()
  cluster.pass(59_999)
  cluster.want(1)
  expect(cluster.ceremony.rounds).toBe(1)
  cluster.pass(1)
  cluster.want(1)
  cluster.want(2)
  expect(cluster.ceremony.rounds).toBe(2)
})

test('a member can neither name another cluster to void the key, nor speak for another member', () => {
  const cluster = withKey()
  cluster.want(4, { cluster: utf8('other') })
  expect(() => cluster.want(4, { by: 2, lost: 1 })).toThrow('only in its own name')
  expect(cluster.ceremony).toMatchObject({ round: { isNew: false }, shared: { holders: idsUpTo(4) } })
})

test('a new key takes the votes of two present members for the present key within ten minutes', () => {
  const cluster = withKey()
  cluster.want(1, { replaces: 1 })
  cluster.pass(600_000)
  cluster.want(4, { replaces: 1 })
  cluster.want(4, { replaces: 1 })
  cluster.want(2, { replaces: 2 })
  cluster.changeMembers([1, 2, 3, 5])
  cluster.want(5, { replaces: 1 })
  expect(cluster.ceremony.round?.isNew).toBe(false)
  cluster.want(2, { replaces: 1 })
  cluster.finishRound(3, 5)
  cluster.finishRound()
  cluster.want(3, { replaces: 2 })
  expect(cluster.ceremony).toMatchObject({ keys: 2, round: null })
})

test('a restored cluster ignores the round in its backup, and makes a key of its own', () => {
  const cluster = withKey()
  cluster.want(2)
  cluster.configuration = () => new Uint8Array(33).fill(8)
  expect(cluster.dueInMs).toBe(Infinity)
  cluster.want(1)
  expect(cluster.ceremony).toMatchObject({ shared: null, round: { isNew: true } })
})

test('a member that uses up the names leaves each other member its part', () => {
  const cluster = new ScriptedCluster()
  const full = expect.objectContaining({ details: { name: 'drawNames', limit: 8 } })
  for (const number of idsUpTo(8)) cluster.run(4, 'draw', utf8(`flood ${number}`))
  expect(() => cluster.run(4, 'draw', utf8('more'))).toThrow(full)
  for (const name of ['one', 'two', 'one']) cluster.run(1, 'draw', utf8(name))
  expect(() => cluster.run(1, 'draw', utf8('three'))).toThrow(full)
})

test('sixteen members get neither shares nor new names', () => {
  const cluster = withKey()
  cluster.changeMembers(idsUpTo(16))
  expect(cluster.dueInMs).toBe(Infinity)
  const tooMany = expect.objectContaining({ details: { name: 'drawMembers', limit: 15 } })
  expect(() => cluster.run(1, 'draw', utf8('one'))).toThrow(tooMany)
})
