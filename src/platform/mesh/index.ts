/// <reference types="node" preserve="true" />
/**
 * Entry point of `nitrostate/mesh` in Node. A mesh is a group of processes that gossip and share documents without a
 * cluster.
 */
export * from './common-exports.ts'
export { openMesh } from './node-mesh.ts'
