/** The queues of one node, client or app. It keeps track of their workers and pending jobs, and drains both at shutdown. */
import { NitroError } from '../../base/index.ts'
import type { RequestOptions } from '../api/index.ts'
import { finalCommitMs } from '../messages/codec.ts'
import { inCreateSpan, inSendSpan } from '../messages/index.ts'
import { atMost, drainsOf, unlessAborted, withinLimits } from '../waiting/index.ts'
import type { Queue, QueueOptions, WorkOptions } from './api.ts'
import type { Work } from './attempt.ts'
import { reach, reachWithin } from './context.ts'
import type { QueuePorts, QueueSpec } from './context.ts'
import { readQueueSpec, readWorkOptions } from './input.ts'
import { QueueInspector, listQueues } from './inspector.ts'
import { NamespaceCheck } from './namespace-check.ts'
import { PendingCalls } from './pending-calls.ts'
import { Producer } from './producer.ts'
import { Worker } from './worker.ts'

export class Queues {
  private readonly ports: QueuePorts
  private readonly producer: Producer
  private readonly workers = new Set<Worker>()
  private readonly check: NamespaceCheck
  /** Pauses and resumptions take effect in the order of their calls, even if those are not awaited. */
  private readonly pauses = new PendingCalls()
  /** The drain deadline. Undefined until shutdown begins. */
  private drainedMs: number | undefined

  constructor(ports: QueuePorts) {
    this.ports = ports
    this.check = new NamespaceCheck(ports, () => new Set([...this.workers].map(({ queue }) => queue)))
    this.producer = new Producer(ports, (name) => this.check.note(name))
  }

  /** `namespace` is undefined for that of the ports. Throws `InvalidArgument`. */
  queue(shortName: string, options: QueueOptions, namespace?: string): Queue {
    const { ports, producer } = this
    const spec = readQueueSpec(shortName, options, namespace)
    const { name } = spec
    const inspector = async (limits: RequestOptions | undefined): Promise<QueueInspector> => {
      const { engine, queue } = await reachWithin(ports, name, limits)
      return new QueueInspector(engine, queue, ports.clock)
    }
    const setPaused = (action: 'pause' | 'resume', given: RequestOptions | undefined): Promise<void> => {
      const earlier = Promise.all(this.pauses.sharing(name, ['']))
      const change = async (): Promise<void> => {
        const reached = await inspector(given)
        await withinLimits(ports.scheduler, given ?? {}, (signal) => unlessAborted(earlier, signal))
        await reached.setPaused(action, given)
      }
      return this.pauses.track(name, [''], change())
    }
    return {
      add: (data, given = {}, third?: unknown) =>
        third === undefined
          ? inSendSpan(name, undefined, (trace) => producer.add(spec, data, given, trace))
          : Promise.reject(new NitroError('InvalidArgument', 'add() takes the data and options; a job has no name')),
      addMany: (jobs, given = {}) => inSendSpan(name, jobs, (trace) => producer.addMany(spec, jobs, given, trace)),
      added: (data, given = {}) => inCreateSpan(name, (trace) => producer.added(spec, data, given, trace)),
      work: (handler, given = {}) => this.work(spec, handler, given),
      pause: (given) => setPaused('pause', given),
      resume: (given) => setPaused('resume', given),
      get: async (id, given) => (await inspector(given)).get(id, given),
      status: async (given) => (await inspector(given)).status(given),
      jobs: async (state, given) => (await inspector(given)).jobs(state, given),
      cancel: async (id, given) => (await inspector(given)).changeOne('cancel', id, given),
      retry: async (id, given) => (await inspector(given)).changeOne('retry', id, given),
      discard: async (id, given) => (await inspector(given)).changeOne('discard', id, given),
      retryAll: async (given) => (await inspector(given)).changeAll('retry', given),
      discardAll: async (given) => (await inspector(given)).changeAll('discard', given),
      remove: async (given) => (await inspector(given)).changeAll('remove', given),
    }
  }

  async names(): Promise<readonly string[]> {
    const { engine, queue: prefix } = await reach(this.ports, '')
    return (await listQueues(engine, prefix)).map((name) => name.slice(prefix.length))
  }

  /** Resolves when all workers have asked for jobs. Rejects if one is denied. */
  async ready(): Promise<void> {
    await Promise.all([...this.workers].map((worker) => worker.ready()))
  }

  async drain(): Promise<void> {
    this.check.close()
    const { clock, scheduler, drainMs } = this.ports
    this.drainedMs ??= clock.monotonicMs() + drainsOf(scheduler).limit(drainMs)
    for (const worker of this.workers) void worker.close()
    await Promise.all([...this.workers].map(({ ended }) => ended))
  }

  async close(): Promise<void> {
    const { clock, scheduler } = this.ports
    const waitMs = Math.max(finalCommitMs, (this.drainedMs ?? 0) - clock.monotonicMs())
    const pauses = this.pauses.all()
    await Promise.all([
      this.producer.close(waitMs),
      pauses.length > 0 && atMost(scheduler, waitMs, Promise.all(pauses)),
    ])
  }

  private work(spec: QueueSpec, handler: Work['handler'], options: WorkOptions): Worker {
    if (typeof handler !== 'function') {
      throw new NitroError('InvalidArgument', `the handler of the queue ${spec.name} must be a function`)
    }
    if (Object.prototype.toString.call(handler).endsWith('GeneratorFunction]')) {
      throw new NitroError(
        'InvalidArgument',
        `the handler of the queue ${spec.name} is a generator, which would never run`,
      )
    }
    const settings = readWorkOptions(options, this.ports.drainMs)
    const drains = drainsOf(this.ports.scheduler)
    if (this.drainedMs !== undefined || drains.hasBegun)
      throw new NitroError('Closed', 'no worker can start after close(), or during a shutdown')
    const worker = new Worker({ ...this.ports, ...spec, ...settings, handler }, this.workers)
    this.workers.add(worker)
    this.check.note()
    const forget = drains.add({ drainMs: settings.drainMs, close: () => worker.close() })
    void worker.ended.then(() => {
      this.workers.delete(worker)
      forget()
    })
    return worker
  }
}
