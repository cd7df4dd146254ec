/** On the application's thread: starts the node's thread, keeps a copy of its status, and notices its end. */
import { MessageChannel, Worker } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import {
  NitroError,
  asNitroError,
  checkTimeout,
  isNitroError,
  messageOf,
  standardErrorLogger,
} from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { NodePosition, NodeStatus } from '../../api/index.ts'
import { defaultTimeoutMs } from '../../replica/index.ts'
import type { NodeOptions, ThreadNodeOptions } from '../options.ts'
import { ThreadStartError, fileOf, threadLimits } from '../task-thread.ts'
import { Channel } from './channel.ts'
import { restoreError } from './copies.ts'
import { holdLocks } from './locks.ts'
import { workerOptions } from './options.ts'
import { receiveOutput } from './output.ts'
import { slots } from './protocol.ts'
import type { ApplicationEnd, Opened, WorkerData } from './protocol.ts'
import { serveShipping } from './shipping.ts'

const reportMs = 100

export class NodeThread {
  readonly channel: ApplicationEnd
  readonly blockingPort: MessagePort
  readonly shared: Int32Array = new Int32Array(new SharedArrayBuffer(4 * Object.keys(slots).length))
  readonly timeoutMs: number
  /** Resolves with the node's reason for stopping, once the thread is gone and the data directory is free. */
  readonly ended: Promise<NitroError | undefined>
  /** These arrive with the answer to {@link open}. */
  status!: NodeStatus
  position!: NodePosition
  isAuthEnabled = false
  private readonly worker: Worker
  private isOpen = false
  private reportTimer: NodeJS.Timeout | undefined

  constructor(options: NodeOptions | ThreadNodeOptions) {
    const copied = workerOptions(options)
    this.timeoutMs = checkTimeout(options.timeoutMs ?? defaultTimeoutMs)
    const { shared } = this
    const [main, blocking] = [new MessageChannel(), new MessageChannel()]
    this.worker = startWorker({
      isNitroStateNode: true,
      ...copied,
      shared,
      port: main.port2,
      blockingPort: blocking.port2,
    })
    this.blockingPort = blocking.port1
    this.channel = new Channel(main.port1)
    this.channel.handle({
      status: (status) => void (this.status = status),
      // No session exists until the node is open.
      conflict: () => undefined,
      position: (position, isAuthEnabled) => {
        this.position = position
        this.isAuthEnabled = isAuthEnabled
      },
    })
    serveShipping(this.channel, options.backup)
    receiveOutput(this.channel, shared, options)
    this.ended = this.end(options.logger ?? standardErrorLogger)
  }

  /** Opens the node. If that fails, the thread is gone before the error is thrown. */
  async open(): Promise<Opened> {
    try {
      const opened = await this.channel.call('open')
      this.isOpen = true
      this.reportLater()
      return opened
    } catch (error) {
      await this.worker.terminate()
      const reason = await this.ended
      throw isNitroError(error, 'Closed') ? (reason ?? error) : error
    }
  }

  private reportLater(): void {
    const ask = (): void =>
      void this.channel.call('report').then(
        () => this.reportLater(),
        () => undefined,
      )
    this.reportTimer = setTimeout(ask, reportMs).unref()
  }

  private async end(logger: Logger): Promise<NitroError | undefined> {
    const { channel, worker } = this
    const releaseLocks = holdLocks(channel)
    let stop: { readonly reason: NitroError | undefined } | undefined
    let failure: unknown
    channel.handle({ stopped: (reason) => void (stop = { reason: reason && asNitroError(restoreError(reason)) }) })
    worker.on('error', (error) => (failure ??= error))
    const code = await new Promise<number>((resolve) => worker.once('exit', resolve))
    channel.drain()
    clearTimeout(this.reportTimer)
    const reason = stop === undefined ? this.died(failure ?? `it exited with code ${code}`, logger) : stop.reason
    channel.close(reason)
    this.blockingPort.close()
    await releaseLocks()
    return reason
  }

  private died(cause: unknown, logger: Logger): NitroError {
    if (!this.isOpen) return startError(cause)
    const error = new NitroError('Internal', `the node's thread has died: ${messageOf(cause)}`, { cause })
    this.status = { ...this.status, role: 'stopped', leader: '', ready: false, waiting: error.message }
    this.position = { ...this.position, leaderId: 0 }
    queueMicrotask(() => logger.error({ reason: messageOf(cause) }, "the node's thread has died"))
    return error
  }
}

/**
 * The thread inherits the options of the process, because the programs may need its loaders. Its entry point is not a
 * file, which `--input-type` would forbid.
 */
function startWorker(workerData: WorkerData): Worker {
  try {
    const program = `import ${JSON.stringify(fileOf('node/thread/worker'))}`
    const entry = new URL(`data:text/javascript,${encodeURIComponent(program)}`)
    return new Worker(entry, {
      name: 'nitrostate node',
      resourceLimits: threadLimits,
      workerData,
      transferList: [workerData.port, workerData.blockingPort],
    })
  } catch (error) {
    throw startError(error)
  }
}

function startError(cause: unknown): NitroError {
  return new ThreadStartError('runs the node', messageOf(cause))
}
