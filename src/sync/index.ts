/**
 * Exports the coordination primitives (locks, elections, barriers and jobs) built on an `Engine`, and `plainSync`,
 * which also works in memory.
 */
export { storedJobs } from './job-list.ts'
export { decodeJobRecord, isOverdue } from './job-record.ts'
export { groupOf } from './names.ts'
export { plainSync } from './plain.ts'
export type { PlainSyncOptions } from './plain.ts'
export { EngineSync, createSync } from './sync.ts'
export { cronLater } from './schedule.ts'
export { clockTickMs, sampleClusterTime } from './time-sample.ts'
export type { SyncPorts } from './ports.ts'
