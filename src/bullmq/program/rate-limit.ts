/** The rate limit of a queue: a window of log time, in which only so many jobs may start. */
import { between, count, optional, shape, time } from './checks.ts'
import { operation } from './operation.ts'
import type { Queue } from './queue.ts'
import { type Header, setting } from './records.ts'

export const limiter = shape({ max: optional(between(0, Number.MAX_VALUE)), duration: optional(time) })
type Limiter = ReturnType<typeof limiter>

function openWindow({ header: { window }, storage }: Queue): Header['window'] {
  return window !== undefined && window.until > storage.logTime ? window : undefined
}

/** The milliseconds until the window ends; 0 if there is none. */
export function windowMsLeft(queue: Queue): number {
  const window = openWindow(queue)
  return window === undefined ? 0 : Math.ceil(window.until - queue.storage.logTime)
}

/** The queue's own limit takes precedence over a worker's. */
function maxOf(queue: Queue, ofWorker: Limiter | undefined): number | undefined {
  return setting(queue.header, 'max') ?? ofWorker?.max
}

function limitedMsAt(queue: Queue, max: number | undefined): number {
  return (openWindow(queue)?.used ?? 0) >= (max ?? Infinity) ? windowMsLeft(queue) : 0
}

/** For how many milliseconds no job may start. */
export function limitedMs(queue: Queue, ofWorker: Limiter | undefined): number {
  return limitedMsAt(queue, maxOf(queue, ofWorker))
}

export function countStart(queue: Queue, ofWorker: Limiter | undefined): void {
  if (maxOf(queue, ofWorker) === undefined) return
  const duration = Math.abs(setting(queue.header, 'duration') ?? ofWorker?.duration ?? 0)
  const window = openWindow(queue) ?? { used: 0, until: queue.storage.logTime + Math.floor(duration) }
  window.used++
  queue.header.window = window
}

export const rateLimitOperations = {
  limitRate: operation(shape({ ms: count }), ({ header, storage }, { ms }) => {
    header.window = { used: Number.MAX_SAFE_INTEGER, until: storage.logTime + ms }
  }),

  /** Answers whether there was a window. */
  removeRateLimit: operation(shape({}), (queue) => {
    const wasOpen = openWindow(queue) !== undefined
    queue.header.window = undefined
    return wasOpen
  }),

  /** This only reads, but it needs the present log time. Without any limit or window the answer is -2, as on Redis. */
  rateLimitTtl: operation(shape({ max: optional(count) }), (queue, args) => {
    const max = args.max || setting(queue.header, 'max')
    return max === undefined ? windowMsLeft(queue) || -2 : limitedMsAt(queue, max)
  }),
}
