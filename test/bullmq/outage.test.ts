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

/** Each asks for the next job, after the worker has taken the first. */
const takings = {
  'asks for a job': (worker) => worker.getNextJob('u').then((job) => job?.id),
  'completes a job': (_, job) => job.moveToCompleted('done', 't', true).then((next) => next[1]),
  'delays a failed job': (_, job) => job.moveToFailed(new Error('not yet'), 't', true).then((next) => next[1]),
}

/** The cluster takes the job 3 for the worker, whose answer is held up for so long. */
async function answeredLate(taking, lateMs: number) {
  const { world, queue, worker } = await started()
  await world.answer(queue.drain())
  await world.answer(queue.add('job', {}, { attempts: 2, backoff: 1e9 }))
  await world.answer(queue.add('job', {}))
  const first = await world.answer(worker.getNextJob('t'))
  world.isolate('web', 'blackhole', 'in')
  const taken = taking(worker, first)
  await world.run(lateMs)
  world.healAll()
  const id = await world.answer(taken)
  await world.run(100)
  return { world, id, job: await world.answer(queue.getJob('3')) }
}

test.each(Object.keys(takings))('a worker that %s starts none whose lock has expired on the way', async (name) => {
  const { world, id, job } = await answeredLate(takings[name], 40_000)

  expect(id).toBeUndefined()
  expect([await world.answer(job.getState()), job.attemptsStarted, job.stalledCounter]).toEqual(['waiting', 0, 0])
})

test('a job that arrives late in its lock gets a whole one', async () => {
  const { world, id, job } = await answeredLate(takings['asks for a job'], 20_000)
  await world.run(20_000)

  expect(id).toBe('3')
  await world.answer(job.moveToCompleted('done', 'u', false))
  expect(await world.answer(job.getState())).toBe('completed')
})
