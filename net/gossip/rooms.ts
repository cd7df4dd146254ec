/** What it takes to be a relay without a mesh: for members of a cluster, and for tabs. */
export { Backlog } from './backlog.ts'
export { meshLimits } from './limits.ts'
export { Relay } from './relay.ts'
export type { Rights } from './relay.ts'
export type { Line, LineEnd } from './room-messages.ts'
export { Owed } from './owed.ts'
