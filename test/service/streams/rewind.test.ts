/** Rewinding a group while its consumers run. */
import { expect, test } from 'vitest'
import { put } from '../../../src/store/index.ts'
import { StreamFixture, upTo } from './fixture.ts'

test('an idle consumer follows a rewind to a sequence, a time and the beginning', async () => {
  const fixture = await StreamFixture.begin()
  const jobs = (await fixture.startApp()).app.stream('jobs', { partitions: 1 })
  const seen: unknown[] = []
  jobs.consume('g', ({ value }) => seen.push(value), { from: 1 })
  for (const value of 'abc') {
    await fixture.answer(jobs.append(value))
    await fixture.world.run(500)
  }
  for (const [to, position] of [
    [3, 3],
    [(await fixture.read(jobs))[1].at, 2],
    ['earliest', 1],
    ['latest', 4],
  ]) {
    expect(await fixture.answer(jobs.rewind('g', to))).toEqual({ position })
    await fixture.world.run(2_500)
  }
  expect(seen.join('')).toBe('abccbcabc')
})

test.each([true, false])('busy consumers do not undo a rewind; with transactions: %s', async (isCommitting) => {
  const fixture = await StreamFixture.begin()
  const apps = [await fixture.startApp(), await fixture.startApp()]
  const seen = new Set()
  for (const { app, pause } of apps) {
    app.stream('jobs', { partitions: 4 }).consume(
      'g',
      async ({ value }, { txn }) => {
        seen.add(value)
        await pause(100)
        if (isCommitting) await txn().then(put('last', 'x')).commit()
      },
      { from: 1 },
    )
  }
  const jobs = apps[0].app.stream('jobs')
  await fixture.answer(jobs.append(upTo(100)))
  await fixture.until(() => seen.size >= 60)
  await fixture.answer(jobs.rewind('g', 'earliest'))
  seen.clear()
  await fixture.world.run(10_000)
  expect(seen.size).toBe(100)
})
