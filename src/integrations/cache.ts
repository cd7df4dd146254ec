/** The parts of the bounded cache, for `src/next`. */
export type { CacheBound } from './cache-bound.ts'
export { CacheEntries } from './cache-entries.ts'
export { CacheRoom } from './cache-room.ts'
export { CallOrder } from './call-order.ts'
export { Eviction } from './eviction.ts'
export { KeySpace } from './key-space.ts'
export { type ReadLevel, readLevel } from './read-level.ts'
