/** The entry point `nitrostate/next` in the edge runtime, for which Next.js compiles `instrumentation` too, and in browsers. */
export { getNode, startNode } from './edge.ts'
