/** Entry point for running a document relay without a mesh, as cluster members and browser tabs do. */
export { Backlog } from './backlog.ts'
export { meshLimits } from './limits.ts'
export { Relay } from './relay.ts'
export type { Rights } from './relay.ts'
export type { RelayConnection, RelayHandle } from './room-messages.ts'
export { PresenceQueue } from './presence-queue.ts'
