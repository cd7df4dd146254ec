/** The asynchronous context remembers the locks and jobs that are alive, and keeps no others in memory. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemAsyncContext } from '../../base/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from '../node/world.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

const world = new World()
let node: Node
beforeAll(async () => {
  node = await world.open('a')
  await node.ready()
})
afterAll(async () => {
  await node.close()
  world.stop()
})

/** Each of these calls `next` within one round, with an object that belongs to that round. */
const rounds: Record<string, (name: string, next: (part: object) => void) => void> = {
  withLock: (name, next) => void node.sync.withLock(name, ({ signal }) => next(signal)),
  once(name, next) {
    const job = node.sync.once({ name, everyMs: 10 }, () => job.stop().then(() => next(job)))
  },
  assign(group, next) {
    const member = node.sync.assign({ group, items: ['a'] }, () => member.leave().then(() => next(member)))
  },
}

test.each(Object.entries(rounds))('rounds of %s that each start the next one are freed', async (_, round) => {
  const parts: WeakRef<object>[] = []
  const context = await new Promise((resolve) => {
    const next = (part: object): void => {
      if (parts.push(new WeakRef(part)) === 50) resolve(systemAsyncContext.get())
      else round(`round ${parts.length}`, next)
    }
    round('first', next)
  })
  await world.pass(30_000)
  collectGarbage()
  expect(parts.filter((part) => part.deref() !== undefined).length).toBeLessThan(5)
  expect((context as unknown[]).length).toBeLessThan(5)
})

test('an outer lock is still recognised after a lock within it was released', async () => {
  const { sync } = node
  await sync.withLock('outer', async () => {
    const { later } = await sync.withLock('middle', () => ({
      later: world.pass(100).then(() => sync.withLock('middle', () => sync.lock('outer'))),
    }))
    await expect(later).rejects.toMatchObject({ code: 'Reentrant', message: expect.stringContaining('outer') })
  })
})
