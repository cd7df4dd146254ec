import { describe, expect, test } from 'vitest'
import { documentLimits } from '../../../execution/index.ts'
import { FoldWorld } from './fold-world.ts'

const long = 'x'.repeat(40 << 10)
const halfOfUpdates = documentLimits.tailUpdates / 2

describe('folding', () => {
  test('takes place when updates are many, and another voter compares each fold', async () => {
    const world = new FoldWorld(3)
    const [one, two, three] = world.members
    world.write('note', 'short')
    await world.time.pass(5_000)
    expect(world.proposed).toEqual([])
    for (const text of [long, ' and ', 'more', '.']) world.write('note', text)
    await world.time.pass(2_000)
    expect(world.base('note')).toBe(`short${long} and more.`)
    expect([one, two, three].map((member) => member?.folding.compared)).toEqual([0, 1, 0])
    world.write('note', long)
    await world.time.pass(2_000)
    expect(world.base('note')).toHaveLength(2 * long.length + 15)
    expect([one, two, three].map((member) => member?.folding.compared)).toEqual([0, 1, 1])
    expect(one?.counted.get('nitrostate_documents_folds_total')).toBe(2)
    // Now as many updates again are less than half of the base.
    world.write('note', 'x'.repeat(35 << 10))
    await world.time.pass(5_000)
    expect(world.proposed).toEqual(['fold', 'fold'])
  })

  test('takes place after a quiet minute, one document after the other', async () => {
    const world = new FoldWorld(3)
    for (const name of ['a', 'b', 'c']) world.write(name, name)
    await world.time.pass(50_000)
    world.write('c', '!')
    await world.time.pass(15_000)
    expect([world.base('a'), world.base('b'), world.base('c')]).toEqual(['a', 'b', ''])
    await world.time.pass(60_000)
    expect(world.base('c')).toBe('c!')
  })

  test('leaves what is written meanwhile where it is', async () => {
    const world = new FoldWorld(3)
    let goOn: () => void = () => undefined
    world.first.folding.before = () => new Promise((resolve) => (goOn = resolve))
    world.write('note', long)
    await world.time.pass(1_500)
    world.write('note', 'late')
    goOn()
    await world.time.pass(500)
    expect(world.base('note')).toBe(long)
    expect(world.first.documents.all.get('note')?.updates).toHaveLength(1)
  })

  test('that loses a word never enters the log, and this leader leaves the document alone', async () => {
    const world = new FoldWorld(3)
    world.first.folding.spoil = (document) => document.subarray(4)
    world.write('note', long)
    world.write('other', 'y')
    await world.time.pass(300_000)
    expect(world.proposed).toEqual([])
    expect(world.first.folding.folds).toBe(2)
    expect(world.first.counted.get('nitrostate_documents_folds_refused_total')).toBe(2)
    expect(world.first.logged).toContain('a folded document differs; it stays as it was')
    // The next leader folds as it should.
    world.leader = 2
    await world.time.pass(2_000)
    expect(world.base('note')).toBe(long)
  })

  test('by a single member is compared by that member', async () => {
    const world = new FoldWorld(1)
    world.write('note', long)
    await world.time.pass(2_000)
    expect(world.base('note')).toBe(long)
    expect(world.first.folding.compared).toBe(1)
    world.first.folding.spoil = (document) => document.subarray(1)
    world.write('note', long)
    await world.time.pass(2_000)
    expect(world.base('note')).toBe(long)
  })

  test('without another voter is tried again a minute later', async () => {
    const world = new FoldWorld(3)
    const [, two, three] = world.members
    if (two === undefined || three === undefined) throw new Error('three members')
    two.isLinked = three.isLinked = false
    world.write('note', long)
    await world.time.pass(50_000)
    expect([world.proposed, world.first.folding.folds]).toEqual([[], 1])
    two.isLinked = true
    await world.time.pass(15_000)
    expect(world.base('note')).toBe(long)
  })

  test('asks the next voter if one can not tell, and waits for a silent one no longer than five seconds', async () => {
    const world = new FoldWorld(3)
    const [, two, three] = world.members
    if (two === undefined || three === undefined) throw new Error('three members')
    two.folding.compare = () => Promise.reject(new Error('no memory'))
    world.write('note', long)
    await world.time.pass(2_000)
    expect([world.base('note'), three.folding.compared]).toEqual([long, 1])
    two.folding.compare = () => new Promise(() => undefined)
    world.write('note', long)
    await world.time.pass(20_000)
    expect(world.base('note')).toBe(long)
    // A minute later it is the other one's turn.
    await world.time.pass(60_000)
    expect(world.base('note')).toBe(long + long)
  })

  test('waits longer for a voter if the leader was slow, too', async () => {
    const world = new FoldWorld(3)
    const slowly = (ms: number) => new Promise<undefined>((resolve) => world.time.after(ms, () => resolve(undefined)))
    world.first.folding.before = () => slowly(4_000)
    for (const voter of world.members.slice(1)) voter.folding.compare = () => slowly(8_000)
    world.write('note', long)
    await world.time.pass(20_000)
    expect(world.base('note')).toBe(long)
  })

  test('is tried for a hold at once, though a voter has just been silent', async () => {
    const world = new FoldWorld(3)
    world.members[1].folding.compare = () => new Promise(() => undefined)
    world.write('note', long)
    await world.time.pass(10_000)
    expect(world.base('note')).toBe('')
    world.apply((documents) => documents.hold('note'))
    await world.time.pass(2_000)
    expect(world.base('note')).toBe(long)
  })

  test('ends with the leader, and nothing has changed', async () => {
    const world = new FoldWorld(3)
    let goOn: () => void = () => undefined
    world.first.folding.before = () => new Promise((resolve) => (goOn = resolve))
    world.write('note', long)
    await world.time.pass(1_500)
    world.leader = 3
    await world.time.pass(100)
    goOn()
    await world.time.pass(2_000)
    expect(world.proposed).toEqual(['fold'])
    expect([world.first.folding.folds, world.members[2]?.folding.folds, world.base('note')]).toEqual([1, 1, long])
  })

  test('fails with its thread, and is tried again a minute later', async () => {
    const world = new FoldWorld(3)
    world.first.folding.before = () => Promise.reject(new Error('the thread ended'))
    world.write('note', long)
    await world.time.pass(2_000)
    expect(world.first.logged).toEqual(['a document could not be folded'])
    world.first.folding.before = () => Promise.resolve()
    await world.time.pass(61_000)
    expect(world.base('note')).toBe(long)
  })

  test('that has failed is tried again as soon as the document is nearly full', async () => {
    const world = new FoldWorld(3)
    world.first.folding.before = () => Promise.reject(new Error('the thread ended'))
    world.write('note', long)
    await world.time.pass(5_000)
    world.first.folding.before = () => Promise.resolve()
    for (let i = 0; i < halfOfUpdates; i++) world.write('note', 'y')
    for (const { documents } of world.members) documents.page = Infinity
    await world.time.pass(2_000)
    expect(world.base('note')).toBe(long + 'y'.repeat(halfOfUpdates))
  })

  test('of a nearly full document that keeps failing is tried ever more rarely, and at least once a minute', async () => {
    const world = new FoldWorld(3)
    for (const { documents } of world.members) documents.page = Infinity
    world.first.folding.before = () => Promise.reject(new Error('the thread ended'))
    for (let i = 0; i < halfOfUpdates; i++) world.write('note', 'y')
    await world.time.pass(30_000)
    expect(world.first.logged).toHaveLength(5)
    await world.time.pass(240_000)
    expect(world.first.logged).toHaveLength(10)
  })
})

describe('a hold', () => {
  test('is folded at once, with all history, and ends with the fold', async () => {
    const world = new FoldWorld(3)
    world.write('note', 'few')
    world.apply((documents) => documents.hold('note'))
    await world.time.pass(1_500)
    expect(world.base('note')).toBe('few')
    expect(world.first.documents.all.get('note')?.held).toBe(0)
  })

  test('that comes during a fold is not ended by it', async () => {
    const world = new FoldWorld(3)
    let goOn: () => void = () => undefined
    world.first.folding.before = () => new Promise((resolve) => (goOn = resolve))
    world.write('note', long)
    await world.time.pass(1_500)
    world.apply((documents) => documents.hold('note'))
    goOn()
    await world.time.pass(100)
    expect(world.first.documents.all.get('note')?.held).toBeGreaterThan(0)
    await world.time.pass(1_000)
    goOn()
    await world.time.pass(100)
    expect(world.first.documents.all.get('note')?.held).toBe(0)
    expect(world.proposed).toEqual(['fold', 'fold'])
  })

  test('ends without a new base if the document can not be folded', async () => {
    const world = new FoldWorld(3)
    world.first.folding.spoil = (document) => document.subarray(1)
    world.write('note', 'few')
    for (let i = 0; i < 2; i++) {
      world.apply((documents) => documents.hold('note'))
      await world.time.pass(1_500)
      expect([world.base('note'), world.first.documents.all.get('note')?.held]).toEqual(['', 0])
    }
    expect(world.first.folding.folds).toBe(1)
  })

  test('is made by the leader when there is too much history that no quiet moment lets go of', async () => {
    const world = new FoldWorld(3)
    world.first.folding.historyBytes = 600 << 10
    world.write('note', long)
    await world.time.pass(1_500)
    expect(world.proposed).toEqual(['fold', 'hold', 'fold'])
    expect([world.base('note'), world.first.documents.all.get('note')?.held]).toEqual([long, 0])
  })

  test('that the log does not take lets the document rest, and is told of', async () => {
    const world = new FoldWorld(3)
    for (const { documents } of world.members) documents.hold = () => undefined
    world.write('note', 'x'.repeat(1100 << 10))
    await world.time.pass(1_500)
    expect([world.proposed, world.first.logged]).toEqual([['hold'], ['a document could not be folded']])
  })
})
