/**
 * One replica of an application: `replica.ts PACKAGE NAME DIRECTORY PEERS USE`, where PACKAGE is the folder of a build of NitroState.
 * With the use `none` it knows nothing of BullMQ, with `reads` it only counts jobs, and with `all` it adds a scheduler and a job at its
 * start, and works; `impatient` is the same with a short deadline. It prints `is up`, or the error of its start.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Queue, Worker, setDefaultBackendFactory } from 'bullmq'

const [build, name, dataDir, peersText, use] = process.argv.slice(2)
const load = (entry: string) => import(pathToFileURL(join(build, 'dist/src', entry)).href)
const say = (line: string): void => void process.stderr.write(`${line}\n`)
const log = (_fields: object, message: string): void => say(message)
const logger = { debug() {}, info: log, warn: log, error: log }
const peers = JSON.parse(peersText)

const stopped = new Promise((resolve) => process.once('SIGTERM', resolve))
// One of the members runs in a thread.
const { openNode } = await load('index.js')
const node = await openNode({
  name,
  dataDir,
  peers,
  listen: peers[name],
  logger,
  timeoutMs: 60_000,
  thread: name === 'b',
})
await node.ready()
const closing = []
try {
  if (use !== 'none') await useBullmq()
  say('is up')
} catch (error) {
  say(`could not start: ${error.code}: ${error.message}`)
}
await stopped
for (const one of closing) await one.close()
await node.close()

async function useBullmq(): Promise<void> {
  const { bullmqBackend } = await load('bullmq/index.js')
  setDefaultBackendFactory(bullmqBackend(node, { timeoutMs: use === 'impatient' ? 5_000 : 60_000 }))
  const queue = new Queue('mails', { connection: {}, skipMetasUpdate: use === 'reads' })
  closing.push(queue)
  say(`counts ${await queue.getWaitingCount()} jobs`)
  if (use === 'reads') return
  await queue.upsertJobScheduler('digest', { every: 3_600_000 })
  await queue.add('welcome', name)
  const send = async (job) => void (await node.store.put(`sent/${job.name}/${JSON.stringify(job.data)}`, ''))
  closing.unshift(new Worker('mails', send, { connection: {} }))
}
