/** Entry point for the gossip protocols of a peer-to-peer mesh. They do no I/O. */
export { Gossip } from './gossip.ts'
export type { MeshMember } from './gossip.ts'
export { meshLimits } from './limits.ts'
export { defineGossip } from './protocols.ts'
export type { GossipContext, GossipProtocol } from './protocols.ts'
export type { RelayConnection } from './room-messages.ts'
export { checkHandler, checkName } from './values.ts'
