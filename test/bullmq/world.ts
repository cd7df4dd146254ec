/** BullMQ's classes on a node in memory. Everything is closed, and the keys are checked, when the test ends. */
import { once } from 'node:events'
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq'
import { onTestFinished } from 'vitest'
import { systemClock } from '../../base/index.ts'
import { bullmqKeyPrefix } from '../../execution/index.ts'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import { openNode } from '../../src/index.ts'
import { expectConsistent } from './invariants.ts'

export async function openWorld(nodeOptions = {}) {
  let aheadMs = 0
  const clock = { monotonicMs: () => aheadMs, wallMs: () => systemClock.wallMs() }
  const node = await openNode({ ports: { clock }, ...nodeOptions })
  const backend = bullmqBackend(node)
  const opened: { close(force?: boolean): Promise<void> }[] = []
  const own = (one) => {
    opened.push(one)
    return one
  }
  const stored = async () => {
    const { entries } = await node.store.range({ prefix: bullmqKeyPrefix })
    return new Map(entries.map((entry) => [entry.keyText(), entry.text()]))
  }
  onTestFinished(async () => {
    await Promise.all(opened.map((one) => one.close(true)))
    const keys = await stored()
    await node.close()
    expectConsistent(keys)
  })
  const connection = {}
  return {
    node,
    stored,
    queue: (name = 'q', options = {}): Queue => own(new Queue(name, { connection, ...options }, backend)),
    flows: (): FlowProducer => own(new FlowProducer({ connection }, backend)),
    /** Without a processor, the test takes the jobs by hand. */
    worker: (processor?, options = {}, name = 'q', factory = backend): Worker =>
      own(new Worker(name, processor, { connection, ...options }, factory)),
    async events(options = {}, name = 'q', factory = backend): Promise<QueueEvents> {
      const events = own(new QueueEvents(name, { connection, ...options }, factory))
      await events.waitUntilReady()
      return events
    },
    /** Log time stands still otherwise. It leaves out a longer step than a second, as a pause of the process. */
    async passSeconds(seconds: number) {
      for (let second = 0; second < seconds; second++) {
        aheadMs += 1000
        await node.store.put('clock', '')
      }
    },
    /** The kinds of the keys that are stored, other than headers, events and clients. */
    async leftovers() {
      return [...(await stored()).keys()].filter((key) => !/"\/(h$|e\/|c\/)/.test(key))
    },
  }
}

/** Resolves with the first arguments of the next `count` events. */
export function collect(emitter, event: string, count: number): Promise<never[]> {
  const seen = []
  return new Promise((resolve) => emitter.on(event, (first) => seen.push(first) === count && resolve(seen)))
}

export const next = (emitter, event: string) => once(emitter, event)

export const many = (count: number, make = (_: number) => ({})) =>
  Array.from({ length: count }, (_, at) => ({ name: 'job', data: {}, ...make(at) }))
