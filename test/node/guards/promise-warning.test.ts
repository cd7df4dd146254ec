import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { ContainingGuard } from '../../../src/node/containment/guards/containing-guard.ts'

test('a method that uses promises is named once, before its code after an await runs', async () => {
  const events: unknown[] = []
  const guard = new ContainingGuard(
    { enter() {}, leave: () => undefined },
    { ...silentLogger, warn: ({ method, index }) => void events.push([method, index]) },
    { monotonicMs: () => 0, wallMs: () => 0 },
  )
  const run = (method: string, index: number, body: () => unknown) => {
    guard.enter({ program: 'p', method, times: { index, logTime: 0, wallTime: 0 }, hasProgramsFlag: true })
    const result = body()
    guard.leave()
    return result
  }
  const late = () => Promise.resolve().then(() => events.push('continued'))
  await run('late', 1, late)
  await run('plain', 2, () => 1)
  await run('late', 3, late)
  expect(events).toEqual([['late', 1], 'continued', 'continued'])
})
