/// <reference types="node" preserve="true" />
/**
 * The entry point `nitrostate/testing`. It runs complete Nodes and clients in one process under virtual time, and
 * checks their behaviour. The same seed always gives the same run.
 */
export type { AppProcess, SimulatedAppOptions } from './cluster/app-process.ts'
export { Cluster, cluster } from './cluster/cluster.ts'
export type { ClusterClient, ClusterOptions } from './cluster/cluster-options.ts'
export { virtualMesh } from './cluster/virtual-mesh.ts'
export type { VirtualMesh } from './cluster/virtual-mesh.ts'
export { checkHistory, recordStore } from './history/recording.ts'
export type { RecordedStore } from './history/recording.ts'
export type { Life } from './runtime/process.ts'
