/** How `handleShutdown` shares its time among a request that never ends, the workers of queues, and `beforeClose`. */
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { handleShutdownOf } from '../../src/node/shutdown/shutdown.ts'
import { pause, whenAborted } from '../../src/waiting/index.ts'
import { replicas } from '../service/broadcast/replicas.ts'

async function replica(options) {
  const world = await replicas(3)
  const node = world.node('n2')
  const { clock, scheduler } = node.replica.ports
  const [steps, exited] = [[], Promise.withResolvers()]
  let [signal, signalMs] = [undefined, 0]
  const step = (name) => steps.push(`${name} at ${Math.round((clock.monotonicMs() - signalMs) / 1000)}`)
  const host = {
    clock,
    scheduler,
    logger: { warn() {}, error() {} },
    onSignal: (listener) => ((signal = listener), () => undefined),
    onServer: () => () => undefined,
    onUncaught: () => undefined,
    exit: exited.resolve,
  }
  const close = () => (step('close'), node.close())
  handleShutdownOf(host, { stopped: node.stopped, close }, { beforeClose: () => step('beforeClose'), ...options })
  /** Adds two jobs, and resolves when the first has begun. */
  async function run(queue, handler, workOptions) {
    const began = Promise.withResolvers()
    queue.work((_, context) => (began.resolve(), handler(context).then(() => step('job'))), workOptions)
    await world.answer(Promise.all([queue.addMany([{ data: 1 }, { data: 2 }]), began.promise]))
  }
  async function stop(ms) {
    signalMs = clock.monotonicMs()
    signal('SIGTERM')
    await world.run(ms)
    const code = await world.answer(exited.promise)
    const { jobs } = await world.answer(world.node('n1').queue('q').jobs('waiting'))
    return { code, steps, attempts: jobs.map(({ attempts }) => attempts) }
  }
  return { world, node, scheduler, run, stop }
}

const untilAborted = ({ signal }) => whenAborted(signal)

test.each([
  ['before beforeClose runs', undefined, 5_000, ['job at 5', 'beforeClose at 5', 'close at 5']],
  ['in the longer time of its worker', undefined, 25_000, ['job at 25', 'beforeClose at 25', 'close at 25']],
  [
    'after beforeClose if it outlasts half of drainMs',
    24_000,
    15_000,
    ['beforeClose at 12', 'job at 15', 'close at 15'],
  ],
])('a running job finishes %s, and no other starts', async (_, drainMs, jobMs, steps) => {
  const { node, scheduler, run, stop } = await replica({ drainMs })
  await run(node.queue('q'), () => pause(scheduler, jobMs), { drainMs: 30_000 })
  expect(await stop(jobMs)).toEqual({ code: 0, steps, attempts: [0] })
})

test.each([
  [4_000, undefined, ['beforeClose at 2', 'job at 3', 'close at 3']],
  [60_000, 600_000, ['beforeClose at 30', 'job at 55', 'close at 55']],
])('a drainMs of %i cuts short that of a worker, %s, and the job keeps its attempt', async (drainMs, own, steps) => {
  const { node, run, stop } = await replica({ drainMs })
  await run(node.queue('q'), untilAborted, { drainMs: own })
  expect(await stop(drainMs)).toEqual({ code: 0, steps, attempts: [0, 0] })
})

async function serverWithEndlessResponse() {
  const server = createServer((_, response) => response.write('a long download'))
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const request = async () => {
    const [response] = await once(get({ host: '127.0.0.1', port: server.address().port }), 'response')
    response.on('error', () => {}).resume()
  }
  return { server, request }
}

test('the worker of an app that beforeClose closes drains beside the requests, not after them', async () => {
  const { server, request } = await serverWithEndlessResponse()
  const { world, run, stop } = await replica({ server, beforeClose: () => app.close() })
  const app = world.appOn('n2')
  await run(app.queue('q'), untilAborted)
  await request()
  expect(await stop(20_000)).toEqual({ code: 0, steps: ['job at 10', 'close at 10'], attempts: [0, 0] })
})

test('a consumer of an app that beforeClose closes gets only the time that requests have left', async () => {
  const { server, request } = await serverWithEndlessResponse()
  const { world, stop } = await replica({ server, beforeClose: () => app.close() })
  const [app, began] = [world.appOn('n2'), Promise.withResolvers()]
  const stream = app.stream('orders')
  stream.consume('billing', (_, context) => (began.resolve(), untilAborted(context)), { from: 'earliest' })
  await world.answer(Promise.all([stream.append(1), began.promise]))
  await request()
  expect(await stop(20_000)).toMatchObject({ code: 0, steps: ['close at 15'] })
})

test('no worker starts during a shutdown', async () => {
  const { node, stop } = await replica({
    beforeClose: () => expect(() => node.queue('q').work(() => {})).toThrow('during a shutdown'),
  })
  expect(await stop(0)).toMatchObject({ code: 0 })
})
