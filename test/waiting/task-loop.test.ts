import { beforeEach, expect, test, vi } from 'vitest'
import { TaskLoop, pause } from '../../src/waiting/index.ts'
import type { Task } from '../../src/waiting/task-loop.ts'
import { VirtualTime } from '../net/schedulers.ts'

let time: VirtualTime
/** When each step began. */
let steps: number[]

beforeEach(() => {
  time = new VirtualTime()
  steps = []
})

function start(task: Task): TaskLoop {
  const step = () => {
    steps.push(time.monotonicMs())
    return task.step()
  }
  const loop = new TaskLoop(time, { ...task, step })
  loop.start()
  return loop
}

test('a loop waits as its task says until it is done, and can be started again', async () => {
  const loop = start({ firstWait: { ms: 5 }, step: () => Promise.resolve(steps.length < 2 ? { ms: 10 } : 'done') })
  loop.start()
  await time.until(loop.idle)
  expect(steps).toEqual([5, 15])
  loop.start()
  await time.until(loop.idle)
  expect(steps).toEqual([5, 15, 20])
})

test('a wake-up ends a wait early', async () => {
  await time.until(start({ firstWait: { ms: 100, wakeOn: pause(time, 3) }, step: () => Promise.resolve('done') }).idle)
  expect([steps, time.pending]).toEqual([[3], 0])
})

test('starts during the last step lead to one more step, after it', async () => {
  const loop = start({ step: () => pause(time, 10).then(() => 'done') })
  loop.start()
  loop.start()
  await time.until(loop.idle)
  expect(steps).toEqual([0, 10])
})

test('a step that fails is repeated after the backoff, until the task has ended', async () => {
  const loop = start({
    step: () => Promise.reject(new Error('no')),
    failed: () => ({ ms: 10 * steps.length }),
    hasEnded: () => steps.length === 3,
  })
  await time.until(loop.idle)
  expect([steps, time.monotonicMs()]).toEqual([[0, 10, 30], 60])
})

test('an error that the task does not take is not swallowed', async () => {
  await expect(start({ step: () => Promise.reject(new Error('no')) }).idle).rejects.toThrow('no')
})

test.each([{ ms: 10 }, { ms: 10, wakeOn: new Promise(() => {}) }])(
  'a stop ends the wait for good: %j',
  async (firstWait) => {
    const loop = start({ firstWait, step: () => Promise.resolve('done') })
    loop.stop('closed')
    await time.until(loop.idle)
    loop.start()
    expect([steps, time.pending, time.monotonicMs(), loop.signal.reason]).toEqual([[], 0, 0, 'closed'])
  },
)

test('a stopped loop waits for its step, and ignores its error', async () => {
  const failed = vi.fn<() => { ms: number }>()
  const loop = start({ step: () => pause(time, 10).then(() => Promise.reject(new Error('no'))), failed })
  loop.stop()
  await time.until(loop.idle)
  expect([time.monotonicMs(), failed.mock.calls]).toEqual([10, []])
})
