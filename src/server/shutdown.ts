/**
 * The shutdown of a server. On the first signal it hands leadership over, drains and stops within a grace time. On the second
 * signal it exits at once. Supervisors send one signal; people can press Ctrl-C twice.
 */
import type { Scheduler } from '../../base/index.ts'

/** A source of requests to stop: a process, or a test. */
export interface StopSource {
  /** Calls `stop` with the reason of each request to stop. Returns a function that stops listening. */
  listen(stop: (reason: string) => void): () => void
}

/** The reason to stop if the parent process has closed this process's standard input, or has ended. */
export const parentGone = 'standard input closed'

/** A second signal within this time is ignored. One Ctrl-C may arrive twice: from the terminal, and again from npm or `timeout`. */
const echoMs = 100

/** The end of the grace time, in which a node that has given up waiting can still stop cleanly. */
const lastMsMax = 3_000

export type StopOutcome = 'stopped' | 'grace over' | 'second signal'

/** Runs `stop`, and waits until it ends, the grace time is over, or another request comes, whichever is first. */
export function stopWithin(options: {
  readonly stop: () => Promise<void>
  /** Called shortly before the grace time is over, to end the waits of `stop` for a successor or an archive. */
  readonly hurry?: () => Promise<void>
  readonly graceMs: number
  readonly scheduler: Scheduler
  readonly source: StopSource
}): Promise<StopOutcome> {
  return new Promise((resolve, reject) => {
    const timer = options.scheduler.after(options.graceMs, () => finish('grace over'))
    const lastMs = Math.min(lastMsMax, Math.floor(options.graceMs * 0.3))
    const late = options.scheduler.after(options.graceMs - lastMs, () => void options.hurry?.().catch(() => {}))
    let isSecond = false
    const echoes = options.scheduler.after(echoMs, () => (isSecond = true))
    const unlisten = options.source.listen(() => {
      if (isSecond) finish('second signal')
    })
    const release = (): void => {
      timer.cancel()
      late.cancel()
      echoes.cancel()
      unlisten()
    }
    const finish = (outcome: StopOutcome): void => {
      release()
      resolve(outcome)
    }
    options.stop().then(
      () => finish('stopped'),
      (error: unknown) => {
        release()
        reject(error)
      },
    )
  })
}

/** Resolves with the reason of the first request to stop. */
export function nextStop(source: StopSource): { readonly reason: Promise<string>; cancel(): void } {
  let unlisten = (): void => {}
  const reason = new Promise<string>((resolve) => {
    unlisten = source.listen((why) => {
      unlisten()
      resolve(why)
    })
  })
  return { reason, cancel: () => unlisten() }
}
