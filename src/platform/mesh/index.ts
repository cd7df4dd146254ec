/// <reference types="node" preserve="true" />
/** Meshes in Node: processes that gossip and share documents without a cluster. */
export * from './everywhere.ts'
export { openMesh } from './node-mesh.ts'
