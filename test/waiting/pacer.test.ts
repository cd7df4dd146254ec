import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { systemClock, systemScheduler } from '../../base/index.ts'
import { Pacer, nextTurn } from '../../src/waiting/index.ts'
import { countedLoop } from '../support/counted-loop.ts'

describe.each([
  ['Node', {}],
  ['a browser', { endOfTask: undefined }],
])('in %s', (_, scheduler) => {
  test('pacers share one budget round-robin, and each keeps its order', async () => {
    const loop = countedLoop(scheduler)
    const seen = []
    const steps = ['a', 'b'].flatMap((name) => {
      const pacer = new Pacer(loop)
      return [1, 2, 3, 4].map(async (number) => {
        await pacer.turn()
        seen.push(name + number)
        loop.compute(3)
      })
    })
    await Promise.all(steps)
    expect(seen.join(' ')).toBe('a1 b1 a2 b2 a3 b3 a4 b4')
    expect(loop.longestMs).toBe(6)
  })

  test('the continuations of a step count as its time', async () => {
    const loop = countedLoop(scheduler)
    const pacer = new Pacer(loop)
    const handle = async () => {
      await pacer.turn()
      for (let depth = 0; depth < 10; depth++) await Promise.resolve()
      loop.compute(150)
    }
    await Promise.all(Array.from({ length: 8 }, handle))
    expect(loop.longestMs).toBe(150)
  })

  test('quick steps get as much time as a slow one took, and no more', async () => {
    const loop = countedLoop(scheduler)
    let seen = ''
    const repeat = async (name, count, ms) => {
      const pacer = new Pacer(loop)
      for (let step = 0; step < count; step++) {
        await pacer.turn()
        seen += name
        loop.compute(ms)
      }
    }
    await Promise.all([repeat('S', 3, 8), repeat('q', 10, 2)])
    expect(seen).toBe('SqqqqSqqqqSqq')
  })

  test('a slow pacer keeps its turns among ever new pacers, which count as quick until their first step', async () => {
    const loop = countedLoop(scheduler)
    let seen = ''
    const repeat = async (name, count) => {
      const pacer = new Pacer(loop)
      for (let step = 0; step < count; step++) {
        await pacer.turn()
        seen += name
        loop.compute(8)
      }
    }
    await Promise.all([repeat('S', 3), ...Array.from({ length: 5 }, () => repeat('n', 1))])
    expect(seen).toBe('SnSnSnnn')
  })

  test.each([
    [2, 5],
    [12, 12],
    [50, 20],
  ])('when other work takes %i ms of each pause, steps get %i ms between pauses', async (otherMs, budgetMs) => {
    const turns = []
    const loop = countedLoop({ ...scheduler, endOfTurn: (run) => turns.push(run) })
    const pacer = new Pacer(loop)
    let stepsMs = 0
    for (let step = 0; step < 100; step++) pacer.run(() => (stepsMs++, loop.compute(1)))
    const budgets = []
    for (let pause = 0; pause < 3; pause++) {
      await nextTurn(systemScheduler)
      budgets.push(stepsMs)
      stepsMs = 0
      loop.compute(otherMs)
      while (turns.length > 0) turns.shift()()
    }
    expect(budgets).toEqual([5, budgetMs, budgetMs])
  })

  test('quick steps wait for no turn', async () => {
    const endOfTurn = vi.fn()
    const pacer = new Pacer(countedLoop({ ...scheduler, endOfTurn }))
    await Promise.all(Array.from({ length: 1000 }, () => pacer.turn()))
    expect(endOfTurn).not.toHaveBeenCalled()
  })
})

test('steps go on under fake timers that nobody advances to the next turn', async () => {
  vi.useFakeTimers({ toFake: ['setImmediate', 'queueMicrotask', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const pacer = new Pacer({ clock: systemClock, scheduler: systemScheduler })
  for (let step = 0; step < 3; step++) {
    await pacer.turn()
    vi.advanceTimersByTime(100)
  }
  expect(systemClock.monotonicMs()).toBe(300)
})
