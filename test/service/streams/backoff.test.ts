/** The pauses, the time limit and the dead letters of a consumer whose handler fails. */
import { describe, expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { put } from '../../../src/store/index.ts'
import { upTo } from './fixture.ts'
import { byKey, fail, scene } from './retry-scene.ts'

describe.each(['partition', 'key'] as const)('in the order of the %s', (order) => {
  test('pauses follow the backoff, the last attempt is at the end of retryForMs, and the log names that option', async () => {
    const lines: unknown[] = []
    const logger = { ...silentLogger, error: (fields) => lines.push(fields), child: () => logger }
    const { fixture, jobs, dead } = await scene({}, { logger })
    const times: number[] = []
    const backoff = { initialMs: 1_000, factor: 3, maxMs: 4_000 }
    jobs.consume('g', () => (times.push(fixture.nowMs), fail()), { from: 1, order, backoff, retryForMs: 18_000 })
    jobs.consume('h', fail, { from: 1, order, attempts: 5 })
    await fixture.answer(jobs.append('x'))
    await fixture.world.run(25_000)
    expect(times.map((ms) => Math.round((ms - times[0]) / 1_000))).toEqual([0, 1, 4, 8, 12, 16, 18])
    expect(await dead()).toMatchObject([{ burial: { attempts: 7 } }])
    expect(lines.filter(({ attempts }) => attempts > 0)).toMatchObject([
      { attempts: 5, hint: expect.stringContaining('attempts') },
      { retryForMs: 18_000 },
    ])
  })

  test('a handler that is out of time is aborted, and its late commit writes nothing', async () => {
    const { fixture, jobs, client, pause } = await scene()
    const late: unknown[] = []
    let calls = 0
    jobs.consume(
      'g',
      async (_, { txn, signal, remainingMs }) => {
        const call = ++calls
        await pause(call === 1 ? 1_500 : 900)
        await txn()
          .then(put('done', `by ${call}`))
          .commit()
          .catch(({ code }) => late.push(code, signal.aborted, Math.round(remainingMs)))
      },
      { from: 1, order, timeoutMs: 1_000 },
    )
    await fixture.answer(jobs.append('x'))
    await fixture.world.run(5_000)
    const done = await fixture.answer(client.store.get('done'))
    expect([done?.text(), done?.version, late]).toEqual(['by 2', 1, ['Timeout', true, 1_000]])
  })

  test('an outage of ten seconds makes no dead letter, and holds up what the order says', async () => {
    const { fixture, jobs, lag } = await scene()
    const seen: unknown[] = []
    let isUp = false
    const consumer = jobs.consume('g', ({ value }) => (!isUp && value.endsWith('!') ? fail() : seen.push(value)), {
      ...byKey,
      order,
    })
    const events = [['a!', 'a'], ['b', 'b'], ['a', 'a'], ['keyless!'], ['keyless']]
    await fixture.answer(Promise.all(events.map(([value, key]) => jobs.append(value, { key }))))
    await fixture.world.run(10_000)
    expect([seen, await lag(), consumer.lag]).toEqual([order === 'key' ? ['b', 'keyless'] : [], 5, 5])
    isUp = true
    await fixture.world.run(2_000)
    expect([seen.length, seen.filter((one) => one[0] === 'a'), await lag()]).toEqual([5, ['a!', 'a'], 0])
  })
})

test('at the limit of waiting keys the partition waits, says so, and goes on later', async () => {
  const { fixture, jobs, lag } = await scene({ waitingKeys: 3 })
  const tried = new Set()
  let isUp = false
  jobs.consume('g', ({ value }) => (tried.add(value), isUp || fail()), byKey)
  await fixture.answer(jobs.append(upTo(9)))
  await fixture.world.run(3_000)
  expect([...tried]).toEqual([0, 1, 2])
  expect(fixture.log.join()).toContain('3 keys of partition 0 wait')
  isUp = true
  await fixture.world.run(2_000)
  expect([tried.size, await lag()]).toEqual([9, 0])
})
