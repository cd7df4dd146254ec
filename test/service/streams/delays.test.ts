/** Delayed appends of apps, on a virtual cluster. */
import { expect, test } from 'vitest'
import { StreamFixture, upTo } from './fixture.ts'

const monthMs = 30 * 86_400_000

test.each([
  ['raft', 1],
  ['bft', 4],
] as const)('an idle %s cluster releases events when they are due, and drops old ones', async (consensus, size) => {
  const fixture = await StreamFixture.begin(size, 1, { consensus })
  // Delays go by wall clocks. Those of virtual members are up to ten seconds apart, so their median would jump with each quorum.
  const processes = upTo(size).map((at) => fixture.world.member(`n${at + 1}`).process)
  for (const one of processes) one.setWallClock(5_000 - one['skew'].wallOffsetMs)
  await fixture.world.run(2_000)
  const { app, client } = await fixture.startApp()
  const jobs = app.stream('jobs', { retainMs: 8_000 })
  expect(await fixture.answer(jobs.append('month', { key: 'k', delayMs: monthMs }))).toEqual({ sequence: 0 })
  await fixture.answer(jobs.append('now', { key: 'k', delayMs: -1 }))
  await fixture.world.run(1_000)
  const committing = client.store
    .txn()
    .then(jobs.appended('soon', { key: 'k', delayMs: 2_000.5 }))
    .commit()
  await fixture.world.run(1_900)
  await committing
  expect(await fixture.values(jobs)).toEqual(['now'])
  await fixture.world.run(3_000)
  expect(await fixture.values(jobs)).toEqual(['now', 'soon'])
  await fixture.world.run(10_000)
  expect(await fixture.answer(jobs.status())).toMatchObject({ first: 3, last: 2, bytes: 0, delayed: 1 })
})

test('an event that became due while the cluster was stopped comes without any further write', async () => {
  const fixture = await StreamFixture.begin()
  const jobs = (await fixture.startApp()).app.stream('jobs')
  await fixture.answer(jobs.append('x', { delayMs: 30_000 }))
  fixture.world.crash('n1')
  await fixture.world.run(40_000)
  fixture.world.start('n1')
  await fixture.world.run(5_000)
  expect(await fixture.values(jobs)).toEqual(['x'])
})

test('delayed events count against the quota, and come although it is reached', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  const jobs = app.stream('jobs')
  await fixture.answer(client.admin.configure({ quotaBytes: 40_000 }))
  await fixture.answer(jobs.append(upTo(100), { delayMs: 1_000 }))
  await expect(fixture.answer(jobs.append(upTo(100), { delayMs: 1_000 }))).rejects.toMatchObject({ code: 'NoSpace' })
  await fixture.answer(client.admin.configure({ quotaBytes: 1 }))
  await fixture.world.run(1_500)
  expect(await fixture.values(jobs)).toEqual(upTo(100))
})

test('a wrong option is named', async () => {
  const fixture = await StreamFixture.begin()
  const jobs = (await fixture.startApp()).app.stream('jobs')
  for (const [options, message] of [
    [{ delay: 5 }, 'delayMs'],
    [{ delayMs: '5' }, 'delayMs'],
    [{ delayMs: Number.NaN }, 'delayMs'],
    [{ at: 5 }, 'a valid Date'],
    [{ at: new Date('tomorrow') }, 'a valid Date'],
    [{ at: new Date(5), delayMs: 5 }, 'not both'],
  ])
    await expect(jobs.append('x', options)).rejects.toThrow(message)
  await expect(jobs.append(upTo(10_001), { delayMs: 1 })).rejects.toThrow('at most 10000')
  for (const [options, message] of [
    [{ order: 'keys' }, "'key'"],
    [{ backoff: 1_000 }, 'initialMs'],
    [{ backoff: { max: 5 } }, 'maxMs'],
    [{ backoff: { initialMs: 9, maxMs: 8 } }, 'maxMs'],
    [{ backoff: { factor: 0.5 } }, 'factor'],
    [{ retryForMs: 0 }, 'retryForMs'],
    [{ timeoutMs: monthMs }, 'timeoutMs'],
  ])
    expect(() => jobs.consume('g', () => undefined, { from: 1, ...options })).toThrow(message)
})

test('the limit of delayed events fails no append without a delay', async () => {
  const fixture = await StreamFixture.begin(1, 1, { sizes: { streamSizes: { delayedEvents: 2 } } })
  const jobs = (await fixture.startApp()).app.stream('jobs')
  await fixture.answer(jobs.append(upTo(2), { delayMs: monthMs }))
  const appends = [0, monthMs, 0].map((delayMs) => jobs.append('x', { key: 'k', delayMs }).catch(({ code }) => code))
  expect(await fixture.answer(Promise.all(appends))).toEqual([{ sequence: 1 }, 'LimitExceeded', { sequence: 2 }])
})
