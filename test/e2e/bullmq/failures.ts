/** Three replicas and a client work on jobs, while leaders and workers are killed, the majority is lost, and a deploy rolls. */
import { deepStrictEqual } from 'node:assert'
import { FlowProducer, Queue } from 'bullmq'
import { bullmqBackend } from '../../../src/bullmq/index.ts'
import { connect } from '../../../src/index.ts'
import { type Report, type TestProcess, expect, until, within } from '../harness/index.ts'
import { addBatch, failuresOf, jobsInBatch, readStarts } from './load.ts'
import { Project, stop } from './project.ts'
import { Replicas } from './replicas.ts'

export async function failures(report: Report, directory: string, isShort: boolean): Promise<void> {
  await using project = await Project.make(directory)
  const replicas = await Replicas.start(project)
  const connection = { url: project.decoy.url }

  await report.check('a client without the permissions of the guide is refused', async () => {
    await using stranger = await connect({ invite: await project.invite() })
    const queue = new Queue('work', { connection }, bullmqBackend(stranger)).on('error', () => {})
    const error = await queue.add('job', {}).catch((thrown) => thrown)
    await queue.close()
    expect(error.code === 'PermissionDenied', String(error))
  })

  const { client, invite } = await replicas.client()
  await using _ = client
  const patient = bullmqBackend(client, { timeoutMs: 600_000 })
  const [queue, flows] = [new Queue('work', { connection }, patient), new FlowProducer({ connection }, patient)]
  const deadlineMs = isShort ? 2_000 : 10_000
  const impatient = new Queue('other', { connection }, bullmqBackend(client, isShort ? { timeoutMs: deadlineMs } : {}))
  const startWorker = async (): Promise<TestProcess> => {
    const child = project.start('client/worker.mjs', { NITROSTATE_INVITE: invite })
    await child.wrote(/^ready$/m)
    return child
  }
  let worker = await startWorker()
  const outage = { fromMs: Infinity, toMs: 0, survivors: [] }

  const killLeader = async (): Promise<void> => {
    const at = await replicas.leader()
    await replicas.processes[at].kill()
    await replicas.start(at)
  }
  const killWorker = async (): Promise<void> => {
    await worker.kill()
    worker = await startWorker()
  }
  const loseMajority = async (): Promise<string> => {
    const leader = await replicas.leader()
    const lost = [leader, (leader + 1) % 3]
    outage.survivors = [worker.pid, replicas.processes[(leader + 2) % 3].pid]
    outage.fromMs = Date.now()
    await Promise.all(lost.map((at) => replicas.processes[at].kill()))
    const calledMs = performance.now()
    const error = await within(deadlineMs + 30_000, 'add ends', impatient.add('job', {})).catch((thrown) => thrown)
    const tookMs = Math.round(performance.now() - calledMs)
    await replicas.start(...lost)
    outage.toMs = Date.now()
    expect(['Timeout', 'Unavailable'].includes(error.code) && tookMs > 0.9 * deadlineMs, `after ${tookMs} ms: ${error}`)
    return `${error.code} after ${tookMs} ms`
  }
  const deploy = (at: number) => async (): Promise<void> => {
    await stop(replicas.processes[at])
    await replicas.start(at)
  }
  const deployWorker = async (): Promise<void> => {
    await stop(worker)
    worker = await startWorker()
  }
  const steps = [
    ['the leader is killed', killLeader, true],
    ['the client is killed', killWorker],
    ['the leader is killed again', killLeader],
    ['the majority is lost, and a producer gets its error at the deadline', loseMajority, true],
    ['the leader is killed a third time', killLeader],
    ['the first replica is deployed', deploy(0), true],
    ['the second replica is deployed', deploy(1)],
    ['the third replica is deployed', deploy(2)],
    ['the client is deployed', deployWorker],
    ['the leader is killed a last time', killLeader],
  ] as const
  const chosen = steps.filter(([, , isInShort]) => isInShort === true || !isShort)
  const jobsInStep = isShort ? 1_000 : 10_000
  const total = chosen.length * jobsInStep

  for (const [at, [title, disturb]] of chosen.entries()) {
    await report.check(`jobs are added and run while ${title}`, async () => {
      const add = async (from: number, to: number): Promise<void> => {
        for (let first = from; first < to; first += jobsInBatch) await addBatch(queue, flows, first)
      }
      const [first, middle] = [at * jobsInStep, (at + 0.5) * jobsInStep]
      await add(first, middle)
      const [remark] = await Promise.all([disturb(), add(middle, first + jobsInStep)])
      return remark
    })
  }

  await report.check(`all ${total} jobs complete`, async () => {
    let counts
    const isDone = async () => (counts = await queue.getJobCounts()).completed + counts.failed >= total
    await until('the jobs end', isDone, { timeoutMs: 600_000, everyMs: 500, why: () => JSON.stringify(counts) })
    const reasons = (await queue.getFailed(0, 2)).map((job) => job.failedReason)
    const left = Object.fromEntries(Object.entries(counts).filter(([, count]) => count !== 0))
    deepStrictEqual({ left, reasons }, { left: { completed: total }, reasons: [] })
  })
  const repeats = { killed: 0, cutOff: 0 }
  await report.check('each attempt has started, and twice only after its worker was killed or cut off', () =>
    checkStarts(project, total, outage, repeats),
  )
  await report.check(
    'the client has run jobs, workers report only the locks that the outage has cost, and nobody has called Redis',
    () => {
      const pids = new Set([...readStarts(project.path).values()].map(([{ pid }]) => pid))
      expect(pids.has(worker.pid), 'the client has run no job')
      const errors = project.processes.flatMap(({ out }) => out.match(/^error .*/gm) ?? [])
      // The full outage lasts longer than a lock. BullMQ then reports each job that it has to run again, as it does on Redis.
      const jobOf = (error: string) =>
        /(?:Missing lock|Lock mismatch|could not renew lock) for job ([\w-]+)/.exec(error)?.[1]
      const others = errors.filter((error) => jobOf(error) === undefined)
      expect(others.length === 0, `${others.length} errors, the first:\n${others.slice(0, 5).join('\n')}`)
      const lost = new Set(errors.map(jobOf)).size
      expect(
        lost <= repeats.cutOff,
        `${lost} jobs have lost their locks, but only ${repeats.cutOff} were cut off: ${errors[0]}`,
      )
      expect(project.decoy.connections === 0, 'somebody has connected to the address of Redis')
    },
  )
  await Promise.all([queue, flows, impatient].map((one) => one.close()))
}

function checkStarts(project: Project, total: number, outage, repeats): string {
  const starts = readStarts(project.path)
  const killed = new Set(project.processes.filter(({ exited }) => exited?.signal === 'SIGKILL').map(({ pid }) => pid))
  let attempts = 0
  for (let number = 0; number < total; number++) {
    for (let attempt = 0; attempt <= failuresOf(number); attempt++, attempts++) {
      const list = starts.get(`${number} ${attempt}`)
      expect(list !== undefined, `attempt ${attempt} of job ${number} has never started`)
      for (const [at, next] of list.slice(1).entries()) {
        const { pid, atMs } = list[at]
        const wasCutOff = outage.survivors.includes(pid) && atMs < outage.toMs && next.atMs > outage.fromMs
        const wasKilled = killed.has(pid) && next.pid !== pid
        expect(wasKilled || wasCutOff, () => `job ${number} has started again: ${JSON.stringify(list)}`)
        // A survivor of the outage may be killed in a later step.
        repeats[wasCutOff ? 'cutOff' : 'killed']++
      }
    }
  }
  expect(starts.size === attempts, `${starts.size} attempts have started, not ${attempts}`)
  return `${attempts} attempts; again: ${repeats.killed} of killed workers, and ${repeats.cutOff} of cut-off ones`
}
