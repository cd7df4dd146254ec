import { describe, expect, test } from 'vitest'
import { ByteReader, concatBytes, encodeValue, isNitroError, utf8 } from '../../base/index.ts'
import type { ValueMap } from '../../base/index.ts'
import { Draws } from '../../execution/draws/draws.ts'
import { awaitedIn, thresholdOf } from '../../execution/index.ts'
import { State } from '../../execution/keys/state.ts'
import { drawsTable } from '../../execution/dispatch/draws.ts'
import type { BuiltinContext } from '../../execution/dispatch/row.ts'

const cluster = Uint8Array.of(7)
const points = (count: number, key: number, rest = key): Uint8Array =>
  new Uint8Array(96 * count).fill(rest).fill(key, 0, 96)

/** The `draws` program, with members whose statements the test scripts. */
class DrawsHarness {
  readonly state = new State(() => undefined, 1 << 20)
  readonly draws: Draws

  constructor(namesMax?: number) {
    this.draws = new Draws(this.state, namesMax)
  }

  get ceremony() {
    return this.draws.ceremony
  }

  /** The code of the error, or `ok`. */
  run(method: keyof typeof drawsTable.commands, args: Uint8Array): string {
    try {
      drawsTable.commands[method].handler(
        { draws: this.draws, makers: { areRequired: false }, space: { growth: () => undefined } } as BuiltinContext,
        new ByteReader(args),
        false,
      )
      return 'ok'
    } catch (error) {
      if (isNitroError(error)) return error.code
      throw error
    }
  }

  say(by: number, method: keyof typeof drawsTable.commands, fields: ValueMap = {}): string {
    const when = { round: this.ceremony.rounds, phase: this.ceremony.round?.phase ?? '' }
    return this.run(method, concatBytes([new Uint8Array(64), encodeValue({ ...when, ...fields, by })]))
  }

  /** Submits each member's statement, and then closes the phase if a member is missing. */
  phase(members: readonly number[], fields: (by: number) => ValueMap): void {
    const phase = this.ceremony.round?.phase
    const refusal = members.map((by) => this.say(by, 'speak', fields(by))).find((code) => code !== 'ok')
    if (refusal !== undefined) throw new Error(`a statement in the phase ${phase} got ${refusal}`)
    if (this.ceremony.round?.phase === phase) this.say(1, 'close')
  }

  /** Runs a round up to the first verification of the dealings. */
  deal(members: readonly number[], present = members, isNew = false): void {
    this.say(1, 'begin', { cluster, round: this.ceremony.rounds + 1, members, isNew })
    this.phase(present, () => ({ keys: new Uint8Array(64), deals: true, unable: '' }))
    if (this.ceremony.round === null) return
    this.phase(awaitedIn(this.ceremony), (by) => ({ commitments: points(2, by), proof: new Uint8Array(1), sealed: [] }))
  }

  get dealers(): readonly number[] | undefined {
    return this.ceremony.round?.dealings.map(({ by }) => by)
  }

  shareAmong(members: readonly number[], key = 9): void {
    this.deal(members, members, true)
    this.phase(members, () => ({ good: members }))
    this.phase(members, () => ({ commitments: points(thresholdOf({ members }), key) }))
  }
}

const three = [1, 2, 3]

test('the threshold is one more than may fail, and two at least of several', () => {
  const sizes = [1, 2, 3, 4, 5, 6, 7]
  expect(sizes.map((size) => thresholdOf({ members: sizes.slice(0, size) }))).toEqual([1, 2, 2, 2, 3, 3, 4])
})

describe('names', () => {
  test('are refused past the limit, while known ones are still drawn', () => {
    const table = new DrawsHarness(2)
    table.shareAmong(three)
    expect(['a', 'b', 'c', 'a'].map((name) => table.run('draw', utf8(name)))).toEqual([
      'ok',
      'ok',
      'LimitExceeded',
      'ok',
    ])
  })

  test('keep their first signature, which must be of the present key and of a name that was drawn', () => {
    const table = new DrawsHarness()
    const settle = (key: number, name: string, byte: number): string =>
      table.say(1, 'settle', { key, drawn: [{ name: utf8(name), signature: new Uint8Array(48).fill(byte) }] })
    table.shareAmong(three, 8)
    table.shareAmong(three, 9)
    table.run('draw', utf8('a'))
    expect([settle(1, 'a', 1), settle(2, 'a', 2), settle(2, 'a', 3), settle(2, 'b', 4)]).toEqual([
      'Conflict',
      'ok',
      'ok',
      'ok',
    ])
    expect(table.draws.proofOf('a')).toEqual(concatBytes([new Uint8Array(48).fill(2), points(1, 9)]))
    expect(table.draws.has('b')).toBe(false)
  })
})

describe('a round', () => {
  test('hears each awaited member once, and nobody late or from outside', () => {
    const table = new DrawsHarness()
    table.deal(three)
    table.say(1, 'speak', { good: three })
    const { revision } = table.state
    table.say(1, 'speak', { good: [] })
    table.say(4, 'speak', { good: [] })
    table.say(2, 'speak', { good: [], round: 2 })
    table.say(2, 'speak', { good: [], phase: 'rejudge' })
    table.say(1, 'close', { phase: 'deal' })
    table.say(1, 'begin', { cluster, round: 1, members: [1], isNew: true })
    table.say(1, 'want', { cluster, rounds: 1, lost: 0 })
    expect(table.state.revision).toBe(revision)
    expect(awaitedIn(table.ceremony)).toEqual([2, 3])
  })

  test('keeps an accused dealer that answers and is found good, and drops one that is silent', () => {
    const table = new DrawsHarness()
    table.deal(three)
    table.phase(three, (by) => ({ good: by === 3 ? [3] : three }))
    expect(awaitedIn(table.ceremony)).toEqual([1, 2])
    table.phase([1], () => ({ shares: [new Uint8Array(32)] }))
    table.phase(three, (by) => ({ good: by === 3 ? [3] : three }))
    expect([table.ceremony.round?.phase, table.dealers]).toEqual(['hold', [1, 3]])
  })

  test('asks no dealer to reveal a threshold of shares', () => {
    const table = new DrawsHarness()
    table.deal(three)
    table.phase(three, (by) => ({ good: by === 3 ? three : [1, 2] }))
    expect([table.ceremony.round?.phase, table.dealers]).toEqual(['hold', [1, 2]])
  })

  test('makes no key of fewer dealers than the threshold, which could all cheat', () => {
    const table = new DrawsHarness()
    table.deal(three)
    table.phase(three, () => ({ good: [1] }))
    expect(table.ceremony).toMatchObject({ round: null, shared: null, keys: 0 })
  })

  test.each([
    ['too few hold the new one', (by: number) => points(2, 9, by), 1],
    ['it is of another key', () => points(2, 8), 1],
    ['it has another threshold', () => points(1, 9), 1],
    ['nothing is wrong with the new one: then not', (by: number) => points(2, 9, by === 4 ? 4 : 5), 2],
  ])('leaves the old sharing if %s', (_, commitments, round) => {
    const table = new DrawsHarness()
    table.shareAmong(three)
    table.deal([2, 3, 4], [1, 2, 3, 4])
    table.phase([2, 3, 4], () => ({ good: three }))
    expect(table.dealers).toEqual([1, 2])
    table.phase([2, 3, 4], (by) => ({ commitments: commitments(by) }))
    expect(table.ceremony).toMatchObject({
      round: null,
      shared: { round, key: 1, holders: round === 1 ? three : [2, 3] },
    })
  })

  test('does not begin to deal without a threshold of the old holders', () => {
    const table = new DrawsHarness()
    table.shareAmong(three)
    table.deal([3, 4, 5])
    expect(table.ceremony).toMatchObject({ round: null, shared: { round: 1 } })
  })

  test('takes no statement that would make the state large', () => {
    const table = new DrawsHarness()
    const many = Array.from({ length: 16 }, (_, at) => at + 1)
    for (const members of [[], [1, 1], many]) {
      expect(table.say(1, 'begin', { cluster, round: 1, members, isNew: true })).toBe('MalformedFrame')
    }
    expect(table.say(1, 'begin', { cluster, round: 1, members: many.slice(1), isNew: true })).toBe('ok')
    expect(table.say(2, 'speak', { keys: new Uint8Array(257), deals: true, unable: '' })).toBe('MalformedFrame')
  })
})
