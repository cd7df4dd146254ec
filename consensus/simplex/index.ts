/**
 * The exports of Simplex, the Byzantine fault tolerant (BFT) consensus core. A process that runs Raft never loads this
 * module.
 */
export { decodeBlock, decodeCertificate, decodeNote, encodeBlock, encodeCertificate, encodeNote } from './codec.ts'
export { readMessage, voteText, writeMessage } from './codec.ts'
export type { Ballots } from './ballots.ts'
export { votesConflict } from './evidence.ts'
export type { Equivocation } from './evidence.ts'
export type { Effects, FinalBlock, Outgoing } from './effects.ts'
export { Simplex } from './simplex.ts'
export type { Content, SimplexOptions, SimplexPorts } from './options.ts'
export type { Validity } from './chain-rules.ts'
export { epochOf, faultyOf, medianOf, nextIndexOf, quorumOf, voteIn } from './types.ts'
export type { Base, Block, Certificate, MemberId, Message, Note, Proposal, Vote, VoteKind } from './types.ts'
