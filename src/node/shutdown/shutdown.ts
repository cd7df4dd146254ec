/** Stops an application's servers, its background work and its node in that order, and then ends the process. */
import { Server } from 'node:net'
import { NitroError, OptionRules, isNitroError, timerMsMax } from '../../../base/index.ts'
import type { BasicLogger } from '../../../base/index.ts'
import { Reporter, drainsOf, nextTurn, pause } from '../../waiting/index.ts'
import type { Node } from '../node.ts'
import { systemProcess } from './process.ts'
import type { ProcessPort, StopSignal } from './process.ts'
import { ServerDrain } from './server-drain.ts'

/** Options of {@link handleShutdown}. */
export interface ShutdownOptions {
  /**
   * A server of `node:http`, `node:https` or `node:http2` to stop beside those that are found. Name it if it never listens, but is
   * handed its connections, and on Bun and Deno.
   */
  readonly server?: Server | undefined
  /**
   * Stops the application's own work, such as scheduled jobs, apps and WebSockets. It is called and awaited after the requests
   * and the jobs of queues have ended, while the node still works. Like WebSockets, the requests of an `EventSource` and the long polls of Socket.IO are not
   * waited for, and are cut off afterwards.
   */
  readonly beforeClose?: (() => unknown) | undefined
  /**
   * The time for requests, jobs and `beforeClose` together, in milliseconds. After half of it, requests are cut off, and `beforeClose` no
   * longer waits for jobs. The `drainMs` of workers and apps is shortened to leave its last five seconds, or its last quarter if that is
   * less, for giving their work back. The node closes afterwards. Default: 20,000, or twice the longest `drainMs` of a worker.
   */
  readonly drainMs?: number | undefined
  /** Receives what has failed or was cut off. Default: standard error. */
  readonly logger?: BasicLogger | undefined
}

/** A client has `stopped` too, but its type does not show it. */
type ClosingNode = Pick<Node, 'close'> & Partial<Pick<Node, 'stopped'>>

const rules = new OptionRules<ShutdownOptions>(
  { server: 'any', beforeClose: 'function', drainMs: 'number', logger: 'object' },
  { strict: true },
)
const defaultDrainMs = 20_000
/** The end of `drainMs`, in which aborted handlers return and their work is given back. */
const returnMsMax = 5_000
/** Well above the 110 s that `Node.close` may wait, so that only a node that hangs reaches it. */
const closeMsMax = 150_000
/** One Ctrl-C may arrive several times, from the terminal and from launchers such as npm. */
const echoMs = 1_000

/**
 * Shuts the process down in order at SIGTERM or SIGINT. All HTTP servers of the process stop listening and finish their requests, while all
 * workers of queues finish their jobs. Then `beforeClose` runs, the remaining connections end, the node closes, and the process exits.
 * It also takes a client. Call it once in a process, before or after the servers listen. Requests over HTTP/2 that began before the call are not waited for.
 *
 * The exit code is 0, or 1 after an error or a missed deadline, which is logged. The node is closed in either case, and gets 150 s for that,
 * which is more than its longest handover. A repeated SIGTERM is ignored, but another Ctrl-C after a second exits at once, with 130.
 *
 * If the node fails, the reason is logged and the process exits at once with 1, so that its supervisor restarts it. If the application closes the
 * node before any signal, the signals are released and the process goes on. Throws `InvalidArgument`.
 */
export function handleShutdown(
  node: Pick<Node, 'close'> & Partial<Pick<Node, 'stopped'>>,
  options?: ShutdownOptions,
): void {
  handleShutdownOf(systemProcess, node, options)
}

export function handleShutdownOf(host: ProcessPort, node: ClosingNode, options?: ShutdownOptions): void {
  rules.check(options, 'handleShutdown')
  const { server, drainMs } = options ?? {}
  if (typeof node?.stopped?.then !== 'function')
    throw new NitroError(
      'InvalidArgument',
      'handleShutdown takes the node of await openNode(), or the client of await connect()',
    )
  if (server && !(server instanceof Server))
    throw new NitroError(
      'InvalidArgument',
      "server must be an HTTP server, such as Fastify's app.server or the result of Express's app.listen()",
    )
  if (typeof drainMs === 'number' && !(drainMs > 0 && drainMs <= timerMsMax))
    throw new NitroError('InvalidArgument', `drainMs must be above 0 and at most ${timerMsMax}`)
  new Shutdown(host, node, rules.copy(options) ?? {}).watch()
}

class Shutdown {
  private readonly host: ProcessPort
  private readonly node: ClosingNode
  private readonly options: ShutdownOptions
  private readonly reporter: Reporter
  private readonly drain: ServerDrain
  private isStopping = false
  private mayInterrupt = false
  private exitCode = 0

  constructor(host: ProcessPort, node: ClosingNode, options: ShutdownOptions) {
    this.host = host
    this.node = node
    this.options = options
    this.reporter = new Reporter(options.logger ?? host.logger)
    this.drain = new ServerDrain(host.scheduler)
  }

  watch(): void {
    const { drain, host, node, options } = this
    const release = host.onSignal((signal) => this.take(signal))
    if (options.server) drain.add({ server: options.server })
    const stopFinding = host.onServer((found) => drain.add(found))
    void node.stopped?.then((reason) => {
      stopFinding()
      if (reason !== undefined) {
        this.fail(reason, `the node has stopped with ${reason.code}`)
        host.exit(this.exitCode)
      } else if (!this.isStopping) release()
    })
  }

  private take(signal: StopSignal): void {
    if (!this.isStopping) return void this.stop()
    if (signal !== 'SIGINT' || !this.mayInterrupt) return
    this.reporter.warn('the shutdown was interrupted, so the handover and the last backup may be incomplete')
    this.host.exit(130)
  }

  private async stop(): Promise<void> {
    const { host, node } = this
    this.isStopping = true
    host.scheduler.after(echoMs, () => (this.mayInterrupt = true))
    // A crash would cut the handover short. `Closed` is expected, as from a `node.ready()` that was still waiting.
    host.onUncaught((error) => {
      if (!isNitroError(error, 'Closed')) this.fail(error, 'an error was not caught during the shutdown')
    })
    await this.stopApplication()
    const late = `it took more than ${closeMsMax} ms, so the handover and the last backup may be incomplete`
    await this.attempt(() => node.close(), this.deadline(closeMsMax, late), 'the node has not closed cleanly')
    drainsOf(host.scheduler).end()
    host.exit(this.exitCode)
  }

  private async stopApplication(): Promise<void> {
    const { drain, host, options } = this
    const drains = drainsOf(host.scheduler)
    const drainMs = options.drainMs ?? Math.min(Math.max(defaultDrainMs, 2 * drains.longestMs), timerMsMax)
    const deadline = this.deadline(drainMs, `the shutdown has used up its drainMs of ${drainMs}`)
    drain.begin()
    const jobs = drains.begin(host.clock, drainMs - Math.min(returnMsMax, drainMs / 4))
    // A `beforeClose` that closes WebSockets waits for their clients, of which some may have vanished.
    host.scheduler.after(drainMs * 0.75, () => drain.cutConnections())
    // A request or a job that never ends must leave time for `beforeClose`.
    const half = pause(host.scheduler, drainMs / 2)
    await this.endRequests(half)
    await Promise.race([jobs, half])
    await this.attempt(() => options.beforeClose?.(), deadline, 'beforeClose has not finished')
    // A request whose headers were still arriving may have begun meanwhile.
    await this.endRequests(deadline)
    drain.cutConnections()
    await Promise.race([jobs, deadline])
  }

  private async endRequests(deadline: Promise<unknown>): Promise<void> {
    const { drain } = this
    await Promise.race([drain.idle(), deadline])
    const count = drain.openRequests
    if (count > 0) this.reporter.warn(`the shutdown cuts off requests that have not ended in time: ${count}`)
    drain.cutRequests()
    // HTTP/2 writes its last frames at the end of the turn.
    await nextTurn(this.host.scheduler)
  }

  private async deadline(delayMs: number, message: string): Promise<NitroError> {
    await pause(this.host.scheduler, delayMs)
    return new NitroError('Timeout', message)
  }

  private async attempt(step: () => unknown, deadline: Promise<NitroError>, failure: string): Promise<void> {
    try {
      await Promise.race([step(), deadline.then((error) => Promise.reject(error))])
    } catch (error) {
      this.fail(error, failure)
    }
  }

  private fail(error: unknown, message: string): void {
    this.exitCode = 1
    this.reporter.error(error, message)
  }
}
