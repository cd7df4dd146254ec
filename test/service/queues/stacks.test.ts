/** The stack that a failed job keeps. */
import { expect, test } from 'vitest'
import { flagNumbers } from '../../../base/index.ts'
import { begin } from './fixture.ts'

function sendMail({ data }) {
  throw new TypeError(data)
}

test('a failed job shows the stack of its error, with and without options, until it is retried', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(
    queue.addMany([
      { id: 'a', data: 'no address' },
      { id: 'b', data: 'ä'.repeat(5_000), priority: 3 },
    ]),
  )
  const worker = queue.work(sendMail, { attempts: 1 })
  await fixture.world.run(500)
  await answer(worker.close())
  fixture.world.restart('n1')

  const [short, long] = (await answer(queue.jobs('failed'))).jobs
  expect(short).toMatchObject({
    reason: 'no address',
    stack: expect.stringMatching(/^TypeError: no address\n +at .*sendMail/),
  })
  expect(short).not.toHaveProperty('priority')
  expect(long).toMatchObject({ priority: 3, stack: expect.stringContaining('sendMail') })
  expect(await answer(queue.get('a'))).toEqual(short)
  await answer(queue.retry('a'))
  expect(await answer(queue.get('a'))).not.toHaveProperty('stack')
})

test('a long stack is cut, and more failures at once than an exchange has stacks for are all reported', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.addMany(Array.from({ length: 200 }, (_, data) => ({ data }))))
  const error = Object.assign(new Error('deep'), { stack: `Error: deep${'\n    at recurse'.repeat(1_000)}` })
  queue.work(() => Promise.reject(error), { attempts: 1, concurrency: 200 })
  await fixture.world.run(1_000)
  expect(await answer(queue.status())).toMatchObject({ failed: 200 })
  expect((await answer(queue.jobs('failed'))).jobs[0].stack).toBe(`${error.stack.slice(0, 8_189)}…`)
})

test('a long message is cut between two characters, and its stack keeps more of it and the causes', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.add(1, { id: 'a' }))
  const error = new Error(`${'€'.repeat(1_000)} the end`, { cause: new Error('no route') })
  void error.stack
  error.message = `mail: ${error.message}`
  queue.work(() => Promise.reject(error), { attempts: 1 })
  await fixture.world.run(500)
  const { reason, stack } = await answer(queue.get('a'))
  expect(reason).toMatch(/^mail: €{338}…$/)
  expect(stack).toMatch(/^mail: €{1000} the end\n[^]*\n +at [^]*\nCaused by: no route$/)
})

test('until the flag is on, a job fails at once with its reason and options, but without a stack', async () => {
  const { fixture, queue, answer } = await begin(1, { flagsUpTo: flagNumbers.safeDefaults - 1 })
  await answer(queue.add('no address', { id: 'a', priority: 3 }))
  queue.work(sendMail, { attempts: 1 })
  await fixture.world.run(200)
  const job = await answer(queue.get('a'))
  expect(job).toMatchObject({ state: 'failed', attempts: 1, reason: 'no address', priority: 3 })
  expect(job).not.toHaveProperty('stack')
  expect((await answer(queue.jobs('failed'))).jobs).toEqual([job])
  expect(fixture.log.filter((line) => line.includes('held up'))).toEqual([])
})
