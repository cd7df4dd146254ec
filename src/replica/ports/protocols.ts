/** The consensus protocols that a cluster can run. */

export const protocols = ['raft', 'bft'] as const

/** `raft` tolerates members that crash. `bft` also tolerates Byzantine members: one of four, or two of seven. */
export type Consensus = (typeof protocols)[number]
