/** A cluster that has reached its quota refuses new jobs, works off the old ones, and then takes jobs again. */
import { deepStrictEqual } from 'node:assert'
import { FlowProducer, Queue } from 'bullmq'
import { bullmqBackend } from '../../../src/bullmq/index.ts'
import { type Report, expect, until } from '../harness/index.ts'
import { addBatch, jobsInBatch } from './load.ts'
import { Project } from './project.ts'
import { Replicas } from './replicas.ts'

const backlog = 1_000

export async function quota(report: Report, directory: string): Promise<void> {
  await using project = await Project.make(directory)
  await using client = (await (await Replicas.start(project)).client()).client
  const options = { connection: { url: project.decoy.url } }
  const backend = bullmqBackend(client)
  const [queue, flows] = [new Queue('work', options, backend), new FlowProducer(options, backend)]
  await queue.pause()
  for (let first = 0; first < backlog; first += jobsInBatch) await addBatch(queue, flows, first)
  await queue.upsertJobScheduler('tick', { every: 200, limit: 5 }, { data: { number: backlog } })
  await project.run('nitrostate config cluster set quota-bytes 100K --data-dir data')

  await report.check('a full cluster refuses a job, a bulk and a flow', async () => {
    const job = { name: 'job', queueName: 'work', data: {} }
    const calls = [queue.add('job', {}), queue.addBulk([job, job]), flows.add({ ...job, children: [job] })]
    const errors = await Promise.all(calls.map((call) => call.catch((error) => error)))
    deepStrictEqual(
      errors.map(({ code }) => code),
      ['NoSpace', 'NoSpace', 'NoSpace'],
    )
  })
  await report.check(
    'it works off its jobs with their retries, delays and flows, and a scheduler goes on',
    async () => {
      await queue.resume()
      let counts
      const isDone = async () => (counts = await queue.getJobCounts()).completed === backlog + 5
      await until('the jobs complete', isDone, { why: () => JSON.stringify(counts) })
      const errors = project.processes.flatMap(({ out }) => out.match(/^error .*/gm) ?? [])
      expect(errors.length === 0, errors.slice(0, 5).join('\n'))
    },
  )
  await report.check('a worker starts on it, and a new Queue cleans it', async () => {
    const worker = project.start('client/worker.mjs', { NITROSTATE_INVITE: await project.invite() })
    await worker.wrote(/^ready$/m)
    const cleaner = new Queue('work', options, backend)
    await cleaner.clean(0, 0, 'completed')
    await cleaner.trimEvents(0)
    await cleaner.close()
  })
  await report.check('it then takes jobs again', async () => {
    const job = await queue.add('job', { number: backlog + 1 })
    await until('the job completes', () => job.isCompleted())
  })
  await Promise.all([queue.close(), flows.close()])
}
