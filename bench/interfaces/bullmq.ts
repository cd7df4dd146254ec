/** The calls of BullMQ, on any backend. */
import { FlowProducer } from 'bullmq'
import type { BullmqLoads } from '../redis/bullmq-loads.ts'
import { expectCount, numbered, timeOnce, timeRepeated } from './timing.ts'
import type { TimedCall } from './timing.ts'

type QueueCall = (loads: BullmqLoads, size: number, name: string) => Promise<number>

/** Removes the queue afterwards, so that each call meets the same data. */
function queueCall(title: string, usualSize: number, call: QueueCall): TimedCall<BullmqLoads> {
  return {
    title,
    usualSize,
    async time(loads, size, name) {
      const ms = await call(loads, size, name)
      await loads.withQueue(name, (queue) => queue.obliterate())
      return ms
    },
  }
}

export const bullmqCalls: readonly TimedCall<BullmqLoads>[] = [
  queueCall('add a job of N bytes', 1_000, (loads, size, name) => {
    const data = { text: 'x'.repeat(size) }
    return loads.withQueue(name, (queue) => timeRepeated(() => queue.add('mail', data)))
  }),
  queueCall('add N jobs in bulk', 1_000, (loads, size, name) => timeOnce(() => loads.addBulk(name, size))),
  queueCall('run N jobs, 100 at a time', 1_000, async (loads, size, name) => {
    await loads.addBulk(name, size)
    return timeOnce(() => loads.work(name, size, 100))
  }),
  queueCall('add a flow of N children', 100, async ({ connection, backend }, size, queueName) => {
    const flows = new FlowProducer({ connection }, backend)
    const children = numbered('part', size).map((name) => ({ name, queueName }))
    await flows.waitUntilReady()
    return timeOnce(() => flows.add({ name: 'whole', queueName, children })).finally(() => flows.close())
  }),
  queueCall('list N jobs', 1_000, async (loads, size, name) => {
    await loads.addBulk(name, size)
    return loads.withQueue(name, (queue) =>
      timeRepeated(async () => expectCount((await queue.getWaiting()).length, size)),
    )
  }),
  queueCall('count N jobs', 1_000, async (loads, size, name) => {
    await loads.addBulk(name, size)
    return loads.withQueue(name, (queue) =>
      timeRepeated(async () => expectCount((await queue.getJobCounts())['waiting'], size)),
    )
  }),
  queueCall('clean N jobs', 1_000, async (loads, size, name) => {
    await loads.addBulk(name, size)
    return loads.withQueue(name, (queue) =>
      timeOnce(async () => expectCount((await queue.clean(0, 0, 'wait')).length, size)),
    )
  }),
]
