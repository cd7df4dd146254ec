/** Jobs that are due or lost, although no command has moved them yet. */
import { expect, test } from 'vitest'
import { flagNumbers } from '../../../base/index.ts'
import { begin, beginInStep, empty, never } from './fixture.ts'

const beforeFlag = { flagsUpTo: flagNumbers.safeDefaults - 1 }

test.each([
  ['before all of it', {}, 0],
  ['after a part of it until the flag is on', beforeFlag, 1],
])('urgent jobs that become due just after a large batch run %s', async (_, options, earliest) => {
  const { fixture, queue, answer } = await begin(1, options)
  await answer(queue.addMany(Array.from({ length: 1_600 }, () => ({ data: 'letter', priority: 10, delayMs: 1_000 }))))
  await answer(queue.add('delayed', { delayMs: 1_001 }))
  await answer(queue.add('priority 2', { delayMs: 1_001, priority: 2 }))
  await fixture.world.run(3_000)
  await answer(queue.add('keyed', { key: 'customer' }))
  const seen = []
  queue.work(({ data }) => seen.push(data), { concurrency: 200 })
  await fixture.until(() => seen.length === 1_603, 5_000)
  const places = ['delayed', 'keyed', 'priority 2'].map((data) => seen.indexOf(data))
  expect(Math.min(1, ...places)).toBe(earliest)
  if (earliest === 0) expect(Math.max(...places)).toBe(2)
})

async function killWorker({ fixture, answer }, handler, concurrency = 1) {
  const other = await fixture.startApp()
  await answer(other.app.queue('q').work(handler, { ttlMs: 1_000, concurrency }).ready())
  await fixture.world.run(200)
  other.process.kill()
}

async function look({ queue, answer }) {
  const listed = {}
  for (const state of ['waiting', 'running', 'failed']) {
    listed[state] = []
    let after
    do {
      const page = await answer(queue.jobs(state, { limit: 1, after }))
      listed[state].push(...page.jobs.map(({ id, attempts }) => `${id} ${attempts}`))
      after = page.next
    } while (after !== undefined)
  }
  const { waiting, running, failed } = await answer(queue.status())
  return { counts: [waiting, running, failed], ...listed }
}

test('the jobs of a dead worker read as they will be once a command has taken them back', async () => {
  const begun = await beginInStep()
  const { fixture, queue, answer } = begun
  await answer(queue.add(0, { id: 'alive' }))
  await answer(queue.work(never).ready())
  await answer(
    queue.addMany(
      [{ id: 'committed' }, { id: 'plain' }, { id: 'slow', priority: 5 }].map((job) => ({ data: 0, ...job })),
    ),
  )
  await killWorker(
    begun,
    ({ id }, context) => (id === 'committed' ? context.txn().then().commit().then(never) : never()),
    3,
  )
  await answer(queue.add(0, { id: 'later' }))
  expect((await look(begun)).counts).toEqual([1, 4, 0])

  await fixture.world.run(2_500)

  const expected = { counts: [3, 1, 0], waiting: ['plain 1', 'later 0', 'slow 1'], running: ['alive 0'], failed: [] }
  expect(await look(begun)).toEqual(expected)
  expect(await answer(queue.get('plain'))).toMatchObject({ state: 'waiting', reason: expect.stringContaining('died') })
  expect(await answer(queue.get('committed'))).toBeUndefined()
  await answer(queue.cancel('nothing'))
  expect(await look(begun)).toEqual(expected)
})

test('a job whose fifth worker has died reads as failed, and can be discarded', async () => {
  const begun = await beginInStep()
  const { fixture, queue, answer } = begun
  await answer(queue.add(0, { id: 'bad' }))
  for (let count = 0; count < 5; count++) {
    await killWorker(begun, never)
    await fixture.world.run(3_000)
  }
  expect(await look(begun)).toMatchObject({ failed: ['bad 5'], running: [] })
  expect(await answer(queue.status())).toEqual({ ...empty, failed: 1 })
  expect(await answer(queue.discardAll())).toBe(1)
})

test('until the flag is on, the job of a dead worker reads as running on every member alike', async () => {
  const begun = await begin(1, beforeFlag)
  await begun.answer(begun.queue.add(0))
  await killWorker(begun, never)
  await begun.fixture.world.run(3_000)
  expect((await look(begun)).counts).toEqual([0, 1, 0])
})
