/** A worker of the queue `work`, in a replica or as a client. It notes each start of a job in a file of its own. */
import { opening } from './backend.ts'
import { openSync, writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { UnrecoverableError, Worker } from 'bullmq'
import { handleShutdown } from 'nitrostate'

const starts = openSync(`starts-${process.pid}.txt`, 'a')

async function processJob(job) {
  const { number, failures = 0, ms = 0, sum } = job.data
  writeSync(starts, `${number} ${job.attemptsMade} ${Date.now()}\n`)
  await sleep(ms)
  if (job.attemptsMade < failures) throw new Error('not yet')
  if (sum === undefined) return number
  const found = Object.values(await job.getChildrenValues()).reduce((total, value) => total + value, 0)
  if (found !== sum) throw new UnrecoverableError(`the children have returned ${found}, not ${sum}`)
  return number
}

// Short locks shorten the wait for the jobs of a killed worker, and one job may meet several kills.
const stalls = { lockDuration: 10_000, lockRenewTime: 2_000, stalledInterval: 1_000, maxStalledCount: 10 }
const connection = { url: process.env.REDIS_URL }
const worker = new Worker('work', processJob, { connection, concurrency: 50, ...stalls })
worker.on('error', (error) => console.log(`error ${error.code} ${error.message}`))

const cluster = await opening
handleShutdown(cluster, { beforeClose: () => worker.close() })
if ('status' in cluster) {
  await cluster.ready()
  let told
  setInterval(() => {
    const { role } = cluster.status()
    if (role !== told) console.log(`role ${role}`)
    told = role
  }, 50)
}
await worker.waitUntilReady()
console.log('ready')
