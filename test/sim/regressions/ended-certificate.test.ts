import { expect, test } from 'vitest'
import { cluster } from '../../simulator/cluster/cluster.ts'

test('an app that calls all the time goes on when the certificate that it began with has ended', async () => {
  const world = cluster(3, { seed: 1, tls: 'on', certificateTtlMs: 20_000 })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  const greeter = world.app('greeter', { name: 'greeter', setUp: (app) => app.handle({ hello: () => 'hello' }) })
  const caller = world.app('caller')
  for (const process of [greeter, caller]) await world.answer(process.start())
  for (let second = 0; second < 60; second++) {
    expect(await world.answer(caller.app.call('greeter', 'hello'))).toBe('hello')
    await world.run(1_000)
  }
  expect(world.violations.found).toEqual([])
})
