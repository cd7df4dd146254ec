/** The entry point `nitrostate/next`. It makes the server of Next.js a replica, and keeps its cache in the cluster. */
export { withNitroState } from './config.ts'
export { type StartOptions, getNode, startNode } from './replica.ts'
