/** What `handleShutdown` does to the workers of `node.queue`. */
import { expect, test } from 'vitest'
import { silentLogger as logger } from '../../base/index.ts'
import { handleShutdownOf } from '../../src/node/shutdown/shutdown.ts'
import { pause } from '../../src/waiting/index.ts'
import { replicas } from '../service/broadcast/replicas.ts'

test.each([
  ['before beforeClose runs', 5_000, ['job', 'beforeClose', 'exit 0']],
  ['after beforeClose if it outlasts half of drainMs', 15_000, ['beforeClose', 'job', 'exit 0']],
])('a running job finishes %s, and no other starts', async (_, jobMs, expected) => {
  const world = await replicas(3)
  const { scheduler } = world.client('host').ports
  const [node, steps, began, exited] = [world.node('n2'), [], Promise.withResolvers(), Promise.withResolvers()]
  const queue = node.queue('q')
  const handler = () => pause(scheduler, jobMs).then(() => steps.push('job'))
  queue.work((job) => (began.resolve(job), handler()), { drainMs: 30_000 })
  await world.answer(Promise.all([queue.addMany([{ data: 1 }, { data: 2 }]), began.promise]))

  let signal
  const onSignal = (listener) => ((signal = listener), () => undefined)
  const exit = (code) => exited.resolve(steps.push(`exit ${code}`))
  const host = { scheduler, logger, onSignal, onUncaught: () => undefined, exit }
  handleShutdownOf(host, node, { beforeClose: () => steps.push('beforeClose') })
  signal('SIGTERM')
  await world.run(jobMs)
  await world.answer(exited.promise)

  expect(steps).toEqual(expected)
  expect(await world.answer(world.node('n1').queue('q').status())).toMatchObject({ waiting: 1, running: 0 })
})
