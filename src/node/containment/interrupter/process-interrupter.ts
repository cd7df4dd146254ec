/**
 * The `Interrupter` port of a real process.
 *
 * A termination by the watchdog discards the whole JavaScript stack. Below a timer, an immediate or a promise that stack
 * holds Node's own queues and async hook ids, which would be lost or corrupted. A message port calls its listener
 * directly from native code, so work runs in such a listener. That costs a few microseconds for all the work of a turn.
 *
 * Where the watchdog cannot work, as in a worker thread, each call runs under a timeout of `vm`, which starts a thread
 * every time.
 */
import { Script, createContext } from 'node:vm'
import { MessageChannel, isMainThread } from 'node:worker_threads'
import { isRealNode } from '../../../../base/index.ts'
import { Interruption } from '../../../replica/index.ts'
import type { Interrupter } from '../../../replica/index.ts'
import { Watchdog } from './watchdog.ts'

interface Task {
  readonly work: () => void
  readonly failed: (error: unknown) => void
}

const limitMsMax = 2 ** 31 - 1

class ProcessInterrupter implements Interrupter {
  private readonly inspector = usableInspector()
  private readonly channel = new MessageChannel()
  /**
   * Made directly after the channel. The event loop serves message ports in the order of their creation, so `terminated`
   * is the first code to run after a termination. No other callback sees the globals that a guard has replaced.
   */
  private readonly watchdog = this.startWatchdog()
  private readonly tasks: Task[] = []
  /** The position of the task that is running, or was terminated. */
  private at = 0
  private isDebugged = false
  private sandbox: { readonly script: Script; readonly context: { call?: unknown } } | undefined

  constructor() {
    this.channel.port2.on('message', () => this.runTasks())
    this.channel.port2.unref()
  }

  run(work: Task['work'], failed: Task['failed']): void {
    if (this.tasks.push({ work, failed }) > 1) return
    this.channel.port2.ref()
    this.channel.port1.postMessage(null)
  }

  limit<T>(call: () => T, limitMs: number): T {
    // A method that stands at a breakpoint looks like one that loops.
    if (this.isDebugged) return call()
    const ms = Math.min(limitMs, limitMsMax)
    return this.watchdog?.isReady() === true ? this.watchdog.watch(call, ms) : this.withTimeout(call, ms)
  }

  private runTasks(): void {
    this.isDebugged = this.inspector?.url() !== undefined
    for (; this.at < this.tasks.length; this.at++) {
      const { work, failed } = this.tasks[this.at] as Task
      try {
        work()
      } catch (error) {
        failed(error)
      }
    }
    this.tasks.length = 0
    this.at = 0
    this.channel.port2.unref()
  }

  private terminated(interruption: Interruption): void {
    this.tasks[this.at++]?.failed(interruption)
    // The next task may be endless too, so timers and signals get their turn first.
    setImmediate(() => this.channel.port1.postMessage(null))
  }

  private startWatchdog(): Watchdog | undefined {
    if (!isMainThread || this.inspector === undefined) return undefined
    try {
      return new Watchdog((interruption) => this.terminated(interruption))
    } catch {
      return undefined
    }
  }

  private withTimeout<T>(call: () => T, timeout: number): T {
    this.sandbox ??= { script: new Script('call()'), context: createContext() }
    const { context, script } = this.sandbox
    context.call = call
    try {
      return script.runInContext(context, { timeout, displayErrors: false }) as T
    } catch (error) {
      throw (error as { code?: unknown }).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT' ? new Interruption('time') : error
    } finally {
      context.call = undefined
    }
  }
}

/** Node's permission model forbids the inspector. */
export function usableInspector(): typeof import('node:inspector') | undefined {
  const { features, permission } = process
  const isUsable = features.inspector && permission === undefined && isRealNode()
  return isUsable ? process.getBuiltinModule('node:inspector') : undefined
}

let interrupter: Interrupter | undefined

/** All nodes of a thread share one interrupter, as they share the stack that it discards. */
export function processInterrupter(): Interrupter {
  return (interrupter ??= new ProcessInterrupter())
}
