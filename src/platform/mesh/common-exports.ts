/** The exports of `nitrostate/mesh` that Node and browsers have in common. */
export { defineGossip } from '../../../net/gossip/index.ts'
export type { GossipContext, GossipProtocol, MeshMember } from '../../../net/gossip/index.ts'
export type { Presence, PresenceChange } from '../../api/index.ts'
export type { Mesh } from './mesh.ts'
export type { MeshOptions, MeshPorts } from './options.ts'
