/** What consumers get that set no option: nothing is lost, keys keep their order, and a retry reaches one group. */
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../../base/index.ts'
import { partitionOf } from '../../../execution/index.ts'
import { FinalError } from '../../../src/platform/service/index.ts'
import { StreamFixture, upTo } from './fixture.ts'

const earliest = { from: 'earliest' } as const
const sizes = { streamSizes: { blockBytes: 500, retainBytes: 2_000 } }

test.each([
  ['its key', {}, 'other,open,pay'],
  ['a stream with one partition', { partitions: 1 }, 'open,other,pay'],
])('an event that fails for minutes holds up %s, and is not given up', async (_, options, expected) => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const producer = app.stream<string>('s', options)
  const keys = upTo(100)
    .map(String)
    .filter((key) => partitionOf(utf8(key), 0, 8) === 0)
  for (const [value, key] of [
    ['open', keys[0]],
    ['other', keys[1]],
    ['pay', keys[0]],
  ])
    await fixture.answer(producer.append(String(value), { key }))
  const backMs = fixture.nowMs + 120_000
  const handled: string[] = []
  const handle = ({ value }) =>
    value === 'open' && fixture.nowMs < backMs ? Promise.reject(new Error('away')) : handled.push(value)
  app.stream<string>('s').consume('g', handle, earliest)
  await fixture.until(() => handled.length === 3, 200_000)
  expect(handled.join()).toBe(expected)
})

describe.each([
  ['raft', 1],
  ['bft', 4],
] as const)('on %s', (consensus, size) => {
  test('a FinalError buries at once, and a retried letter reaches only its group', async () => {
    const fixture = await StreamFixture.begin(size, 1, { consensus })
    const { app } = await fixture.startApp()
    const stream = app.stream<number>('s')
    const [billed, mailed, watched]: [number[], number[], number[]] = [[], [], []]
    let isMended = false
    stream.consume(
      'billing',
      ({ value }) => (isMended ? billed.push(value) : Promise.reject(new FinalError('no'))),
      earliest,
    )
    stream.consume('mail', ({ value }) => mailed.push(value), earliest)
    app.stream<number>('s.dead.billing').consume('alerts', ({ value }) => watched.push(value), earliest)
    await fixture.answer(stream.append([1, 2, 3], { key: 'k' }))
    await fixture.until(() => watched.length === 3)
    expect(await fixture.answer(stream.retryDeadLetters('billing', 2))).toBe(1)
    await fixture.until(() => watched.length === 4)
    isMended = true
    expect(await fixture.answer(stream.discardDeadLetters('billing', 1))).toBe(1)
    expect(await fixture.answer(stream.retryDeadLetters('billing', 'all'))).toBe(2)
    await fixture.answer(stream.append(4, { key: 'k' }))
    await fixture.until(() => billed.includes(4) && mailed.includes(4))
    expect({ billed, mailed }).toEqual({ billed: [3, 2, 4], mailed: [1, 2, 3, 4] })
    expect(await fixture.values(stream)).toEqual([1, 2, 3, 4])
    await expect(stream.discardDeadLetters('billing', undefined)).rejects.toMatchObject({
      code: 'InvalidArgument',
      message: "the second argument is undefined; it must be the sequence number of a dead letter, or 'all'",
    })
  })

  test('a forgotten group stops appends before the cluster is full, and loses nothing', async () => {
    const fixture = await StreamFixture.begin(size, 1, { consensus, sizes })
    const { app, client } = await fixture.startApp()
    const stream = app.stream<string>('s')
    const forgotten = stream.consume('forgotten', () => {}, earliest)
    await fixture.answer(forgotten.ready().then(() => forgotten.close()))
    await fixture.answer(client.admin.configure({ quotaBytes: 100_000 }))
    const value = 'x'.repeat(5_000)
    const refusals: unknown[] = []
    for (const _ of upTo(20)) {
      await fixture.answer(stream.append(value).catch((error: unknown) => refusals.push(error)))
      await fixture.world.run(200)
    }
    const refusal = {
      code: 'NoSpace',
      executed: 'no',
      message: expect.stringContaining('the group forgotten keeps shop/s'),
    }
    expect(refusals).toMatchObject(upTo(4).map(() => refusal))
    await expect(fixture.answer(client.store.txn().then(stream.appended('x')).commit())).rejects.toMatchObject(refusal)
    await fixture.answer(app.stream('other').append('x'))
    const handled = new Set<number>()
    stream.consume(
      'forgotten',
      async (event, { txn }) => {
        if (event.sequence === 1) throw new FinalError('a burial is not refused')
        if (event.sequence === 2) await txn().then(stream.appended('nor is what the group needs to catch up')).commit()
        handled.add(event.sequence)
      },
      earliest,
    )
    await fixture.until(() => handled.size === 16)
    await fixture.world.run(15_000)
    await fixture.answer(stream.append(value))
  })
})

test('before the flag, a consumer retains its backlog and all letters can be retried; after it, the group is protected', async () => {
  const fixture = await StreamFixture.begin(1, 1, { flagsUpTo: 26 })
  const { app, client } = await fixture.startApp()
  const stream = app.stream<number>('s')
  const tried: string[] = []
  stream.consume('g', () => (tried.push('g') === 1 ? Promise.reject(new FinalError('no')) : undefined), earliest)
  await fixture.answer(stream.append(1))
  await fixture.world.run(2_000)
  fixture.world.member('n1').flagsUpTo = undefined
  fixture.world.restart('n1')
  await fixture.world.run(30_000)
  expect(await fixture.answer(stream.retryDeadLetters('g', 'all'))).toBe(1)
  await fixture.until(() => tried.length === 2)
  expect(await fixture.answer(client.streams.retainBacklog('shop/s', 'g', true))).toBe(false)
  await expect(fixture.answer(client.streams.protect('shop/s', 'g', false))).rejects.toThrow('needs flag 27')
  expect(await fixture.answer(stream.discardDeadLetters('g', 1))).toBe(0)
  await fixture.world.run(15_000)
  expect(await fixture.answer(client.streams.protect('shop/s', 'g', false))).toBe(false)
})

test('a reader that resumes at a dropped event is told so', async () => {
  const fixture = await StreamFixture.begin(1, 1, { sizes })
  const stream = (await fixture.startApp()).app.stream<string>('s')
  for (const _ of upTo(4)) await fixture.answer(stream.append('x'.repeat(3_000)))
  await expect(fixture.read(stream, 2)).rejects.toMatchObject({ code: 'Compacted', details: { first: 4 } })
  expect(await fixture.read(stream, 'earliest')).toHaveLength(1)
})
