/** The writes of a stream consumer commit exactly once under random crashes and partitions. */
import { expect, test } from 'vitest'
import type { Context, Event } from '../../../src/platform/service/index.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { StreamFixture, upTo } from './fixture.ts'

const options = { from: 'earliest', ttlMs: 2_000 } as const

test.each([1])('effects are written once and in order whatever dies or is cut off, with seed %i', async (seed) => {
  const fixture = await StreamFixture.begin(3, seed)
  const { world } = fixture
  const random = new SeededRandom(`faults ${seed}`)
  const { app } = await fixture.startApp()
  const stream = app.stream<number>('s', { partitions: 4 })
  await fixture.answer(Promise.all(upTo(300).map((at) => stream.append(at, { key: `k${at % 10}` }))))
  let [isOver, strikes] = [false, 0]
  for (const _ of upTo(3)) {
    await fixture.startRestartingApp(({ app: own, process, pause }) => {
      const strike = (): void => {
        if (isOver || !random.chance(0.05)) return
        const what = random.pick(['kill', 'pause', 'cut off', 'restart a member'])
        strikes++
        if (what === 'kill') void fixture.kill(process)
        else if (what === 'pause') process.pauseFor(random.between(500, 4_000))
        else if (what === 'cut off') world.partition(process.name, world.names, 'blackhole')
        else world.restart(random.pick(world.names))
      }
      const handle = async ({ value }: Event<number>, { txn }: Context): Promise<void> => {
        await pause(random.between(0, 100))
        const committed = txn().then(own.stream('effects').appended(value)).commit({ timeoutMs: 500 })
        void pause(random.between(0, 10)).then(strike)
        await committed
      }
      own.stream<number>('s').consume('g', handle, { ...options, attempts: 100 })
    })
  }
  for (const _ of upTo(10)) {
    await world.run(3_000)
    world.heal()
  }
  isOver = true
  await world.run(20_000)
  const byKey = (all: readonly number[]): number[] => all.toSorted((a, b) => (a % 10) - (b % 10))
  expect(byKey(await fixture.values(app.stream<number>('effects')))).toEqual(byKey(upTo(300)))
  expect(strikes).toBeGreaterThan(5)
})
