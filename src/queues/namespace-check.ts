/** Warns once about each queue whose jobs and workers are in different namespaces, if this process may see both. */
import { isNitroError, untraced } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import { fullName } from './context.ts'
import type { QueuePorts } from './context.ts'
import { UnservedQueues, namespaceOf, unservedAfterMs, unservedWarning } from './unserved.ts'

const firstMs = unservedAfterMs + 1_000
const repeatMs = 60_000
const namesMax = 100

interface NextCheck {
  timer: Timer | undefined
  isOver: boolean
}

function end(this: NextCheck): void {
  this.isOver = true
  this.timer?.cancel()
}

export class NamespaceCheck {
  private readonly ports: QueuePorts
  /** The queues that were used since the last check, and those with jobs that may yet be left waiting. */
  private readonly added = new Set<string>()
  private readonly worked: () => ReadonlySet<string>
  private readonly warned = new Set<string>()
  /** The node or client keeps this object, and not the whole app. */
  private readonly next: NextCheck = { timer: undefined, isOver: false }
  private hasBegun = false
  private checkedMs = -Infinity

  constructor(ports: QueuePorts, worked: () => ReadonlySet<string>) {
    this.ports = ports
    this.worked = worked
  }

  /** To be called with the name of a queue that gets a job, and without one when a worker starts. */
  note(name?: string): void {
    if (name !== undefined && this.added.size < namesMax) this.added.add(name)
    const { next } = this
    if (next.timer !== undefined || next.isOver) return
    const { clock, scheduler, known } = this.ports
    if (!this.hasBegun) {
      this.hasBegun = true
      // The timer must not keep a process alive that has closed only its node or client.
      void known.state?.stopped?.then(end.bind(next))
    }
    const waitMs = Math.max(firstMs, this.checkedMs + repeatMs - clock.monotonicMs())
    next.timer = untraced(() => scheduler.after(waitMs, () => void this.run()))
  }

  close(): void {
    end.call(this.next)
  }

  private async run(): Promise<void> {
    this.next.timer = undefined
    this.checkedMs = this.ports.clock.monotonicMs()
    try {
      await this.check(this.worked())
    } catch (error) {
      if (isNitroError(error, 'PermissionDenied') || isNitroError(error, 'Closed')) this.close()
    }
    if (this.added.size + this.worked().size > 0) this.note()
  }

  private async check(worked: ReadonlySet<string>): Promise<void> {
    const { known, clock, timeoutMs } = this.ports
    if (known.state === undefined) return this.added.clear()
    const namespace = await this.ports.namespace()
    const queues = new UnservedQueues(known.state, clock, { timeoutMs })
    for (const name of [...this.added]) {
      this.added.delete(name)
      const queue = fullName(namespace, name)
      if (worked.has(name) || this.warned.has(queue)) continue
      const { waiting, delayed } = await queues.status(queue)
      if (waiting + delayed > 0) this.added.add(name)
      if (waiting > 0) this.warn(queue, await queues.warning(queue))
    }
    for (const name of worked) {
      const own = fullName(namespace, name)
      for (const queue of await queues.namesakes(own)) {
        if (await queues.isUnserved(queue)) this.warn(queue, unservedWarning(queue, [namespaceOf(own)]))
      }
    }
  }

  private warn(queue: string, warning: string | undefined): void {
    if (warning === undefined || this.warned.has(queue) || this.next.isOver) return
    this.warned.add(queue)
    this.ports.logger.warn({ namespace: namespaceOf(queue) }, warning)
  }
}
