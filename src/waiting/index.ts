/**
 * Entry point for async primitives: sleeps, timeouts and abort signals. They use an injected scheduler, so they also
 * work under virtual time and in web pages.
 */
export { boundAbortController, onAbort, unlessAborted, whenAborted, withAnySignal } from './aborts.ts'
export { Wakeup } from './wakeup.ts'
export { atMost, inTime, timeLimitOf, withinLimits } from './deadlines.ts'
export { drainsOf } from './drains.ts'
export { ElapsedTime } from './elapsed-time.ts'
export { FairQueue } from './fair-queue.ts'
export { Fifo } from './fifo.ts'
export { copyInTurns, equalInTurns } from './long-bytes.ts'
export { Pacer, type PacerPorts } from './pacer.ts'
export { endOfTask, nextTurn, pause } from './pause.ts'
export { Reporter, catching, guardedLogger, guardedMetrics, reasonOf, warnOfFailed } from './reporter.ts'
export { retry } from './retry.ts'
export { Listeners, Subscribers, notifyAll } from './subscribers.ts'
export { type NextStep, TaskLoop, type Wait } from './task-loop.ts'
