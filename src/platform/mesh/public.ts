/// <reference types="node" preserve="true" />
/**
 * Entry point of `nitrostate/mesh` in Node. A mesh is a group of processes that gossip and share documents without a
 * cluster.
 */
export { defineGossip, openMesh } from './index.ts'
// oxfmt-ignore
export type {
  GossipContext, GossipProtocol, Mesh, MeshMember, MeshOptions, MeshPorts, Presence, PresenceChange,
} from './index.ts'
