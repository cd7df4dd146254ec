/** What `nitrostate/mesh` has both in Node and in web pages. */
export { defineGossip } from '../../../net/gossip/index.ts'
export type { GossipContext, GossipProtocol, MeshMember } from '../../../net/gossip/index.ts'
export type { Presence, PresenceChange } from '../../api/index.ts'
export type { Mesh } from './mesh.ts'
export type { MeshOptions, MeshPorts } from './options.ts'
