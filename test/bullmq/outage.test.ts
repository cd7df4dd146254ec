/** BullMQ's calls while a simulated cluster has no majority or loses its leader. */
import { FlowProducer, Queue, Worker } from 'bullmq'
import { expect, test } from 'vitest'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { many } from './world.ts'

const connection = {}

async function started() {
  const world = cluster(3, { seed: 7 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const client = await world.answer(world.client('web').connect())
  const backend = bullmqBackend(client, { timeoutMs: 3000 })
  const queue = new Queue('q', { connection }, backend)
  await world.answer(queue.add('job', {}))
  // The tests take jobs by hand, because BullMQ's own timers run on the real clock.
  const worker = new Worker('q', undefined, { connection }, backend)
  const stopAll = () => world.names.forEach((name) => world.crash(name))
  return { world, backend, queue, worker, stopAll }
}

const errorOf = (promise) =>
  promise.then(
    () => undefined,
    (error) => error,
  )

test('in an outage the calls of producers fail at their deadline, reads behind writes included', async () => {
  const { world, backend, queue, stopAll } = await started()
  stopAll()
  const flow = new FlowProducer({ connection }, backend).add({ name: 'job', queueName: 'q' })
  const calls = [queue.add('job', {}), queue.addBulk(many(3)), flow, ...many(600).map(() => queue.getJob('1'))]

  const errors = await world.answer(Promise.all(calls.map(errorOf)), 3500)
  expect(errors.filter((error) => !['Timeout', 'Unavailable'].includes(error?.code))).toEqual([])
})

test('a job that ends in a long outage completes afterwards', async () => {
  const { world, queue, worker, stopAll } = await started()
  const job = await world.answer(worker.getNextJob('t'))
  stopAll()
  const finishing = Promise.all([job.updateProgress(50), job.moveToCompleted('done', 't', false)])
  await world.run(120_000)
  world.startAll()

  await world.answer(finishing)
  expect(await world.answer(queue.getJob(job.id))).toMatchObject({ progress: 50, returnvalue: 'done', attemptsMade: 1 })
})

test('a worker that closes in an outage stops waiting for a job', async () => {
  const { world, worker, stopAll } = await started()
  await world.answer(worker.waitUntilReady())
  stopAll()
  const taking = worker.getNextJob('t')
  await world.run(100)

  expect(await world.answer(Promise.all([taking, worker.close()]), 5000)).toEqual([undefined, undefined])
})

test('jobs whose answer is lost with the leader are added once', async () => {
  const { world, backend, queue } = await started()
  const patient = new Queue('q', { connection }, backend)
  const leader = world.leader()
  await world.answer(patient.getVersion())
  world.isolate('web', 'blackhole', 'in')
  const adding = patient.addBulk(many(10))
  await world.run(50)
  world.crash(leader)
  world.healAll()

  expect((await world.answer(adding)).length).toBe(10)
  expect(await world.answer(queue.count())).toBe(11)
})
