/** What can order a cluster's log. */

export const protocols = ['raft', 'bft'] as const

/** `raft`: members may fail. `bft`: of four, one may also lie, of seven two. */
export type Consensus = (typeof protocols)[number]
