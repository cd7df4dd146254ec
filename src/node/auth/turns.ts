/** Turns for slow work: only a few pieces of work run at once, and callers with many requests don't hold back callers with few. */
import { NitroError } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import { onAbort } from '../../waiting/index.ts'

export interface TurnsOptions {
  readonly scheduler: Scheduler
  /** How many pieces of work may run at once. */
  readonly atOnce: number
  /** How many pieces of work may wait under one name. */
  readonly waitingOfOne: number
  /** How many pieces of work may wait in total. */
  readonly waiting: number
}

/** Names take turns, and the oldest work of a name comes first. Work that was given up before its turn is never begun. */
export class Turns {
  private readonly options: TurnsOptions
  private running = 0
  private count = 0
  /** The waiting work of each name. The name whose turn is next comes first. No line is empty. */
  private readonly lines = new Map<string, Set<() => void>>()

  constructor(options: TurnsOptions) {
    this.options = options
  }

  /**
   * Runs `work` when its turn has come. Throws what `work` throws, `Overloaded`, and `signal.reason` or `Timeout` as soon as the caller
   * gives up. Work that has already begun then goes on, and keeps its place until it ends.
   */
  run<T>(name: string, work: () => Promise<T>, { signal, timeoutMs }: RequestOptions = {}): Promise<T> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      this.checkRoom(name)
      const begin = (): void => {
        const over = (): void => {
          settled()
          this.running--
          this.next()
        }
        this.running++
        work().then(resolve, reject).then(over, over)
      }
      const giveUp = (reason: unknown): void => {
        settled()
        this.leave(name, begin)
        reject(reason)
      }
      const timer =
        timeoutMs === undefined ? undefined : this.options.scheduler.after(timeoutMs, () => giveUp(late(timeoutMs)))
      const unheard = onAbort(signal, () => giveUp(signal?.reason))
      const settled = (): void => {
        timer?.cancel()
        unheard()
      }
      this.enter(name, begin)
      this.next()
    })
  }

  private checkRoom(name: string): void {
    const { waiting, waitingOfOne } = this.options
    const own = this.lines.get(name)?.size ?? 0
    if (own >= waitingOfOne) throw new NitroError('Overloaded', `${own} requests of this user are already waiting`)
    if (this.count >= waiting) throw new NitroError('Overloaded', `${waiting} requests are already waiting`)
  }

  private enter(name: string, begin: () => void): void {
    const line = this.lines.get(name)
    if (line === undefined) this.lines.set(name, new Set([begin]))
    else line.add(begin)
    this.count++
  }

  private leave(name: string, begin: () => void): void {
    const line = this.lines.get(name)
    if (line?.delete(begin) !== true) return
    this.count--
    if (line.size === 0) this.lines.delete(name)
  }

  private next(): void {
    while (this.running < this.options.atOnce) {
      const [first] = this.lines
      if (first === undefined) return
      const [name, line] = first
      const [begin] = line as Set<() => void>
      this.lines.delete(name)
      line.delete(begin as () => void)
      if (line.size > 0) this.lines.set(name, line)
      this.count--
      begin?.()
    }
  }
}

function late(timeoutMs: number): NitroError {
  return new NitroError('Timeout', `no turn within ${timeoutMs} ms`, { executed: 'no' })
}
