/** Waiting for time, signals and other work, by the scheduler that is given: the same under virtual time and in web pages. */
export { onAbort, unlessAborted, whenAborted } from './aborts.ts'
export { Bell } from './bell.ts'
export { atMost, inTime, withinLimits } from './deadlines.ts'
export { FairQueue } from './fair-queue.ts'
export { nextTurn, pause } from './pause.ts'
