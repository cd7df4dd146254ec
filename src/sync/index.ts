/** Locks, elections and the like over any engine, and the plain interface in memory or over a cluster. */
export { groupOf } from './names.ts'
export { plainSync } from './plain.ts'
export { EngineSync, createSync } from './sync.ts'
export { cronLater } from './schedule.ts'
export type { SyncPorts } from './ports.ts'
