/** What can order a cluster's log. The command line reads this file without loading the engine. */

export const protocols = ['raft', 'bft'] as const

/** `raft`: members may fail. `bft`: of four, one may also lie, of seven two. */
export type Consensus = (typeof protocols)[number]
