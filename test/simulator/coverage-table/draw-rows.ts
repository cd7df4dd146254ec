/**
 * The rows of the simulator's coverage table for draws (the random beacon), including the names of their faults and
 * ways to cheat.
 */

/** The ways in which a member can misbehave in draws. `ports/draw-ports.ts` implements them. */
const misbehaviours = ['false dealer', 'false accuser', 'false parts', 'curious member', 'no package'] as const

/** The further ways of Byzantine members, which Raft does not withstand. Two of them vouch for each other's lies. */
export const byzantineMisbehaviours = ['false signatures', 'accomplice', 'no share held'] as const

export type DrawMisbehaviour = (typeof misbehaviours | typeof byzantineMisbehaviours)[number]

/** The ways in which a dealer cheats. */
export const falseDealings = [
  'wrong share, revealed rightly',
  'wrong share, revealed wrongly',
  'wrong share, not revealed',
  'bad commitments',
  'another secret dealt',
] as const

/** `faults/draws.ts` has one function for each. */
export const drawFaultKinds = ['crash while dealing', 'damaged shares'] as const

export type DrawFaultKind = (typeof drawFaultKinds)[number]

const seen = [
  'new name',
  'old name',
  'key read',
  'unavailable',
  'old name after a restore',
  'key made',
  'key renewed',
  'dealt again',
  'dealt to other members',
  'round without a result',
  'accused dealer heard',
  'disk searched for old secrets',
] as const

export const drawRows = [
  ...[...seen, ...misbehaviours, ...falseDealings].map((row) => `draw: ${row}` as const),
  ...drawFaultKinds.map((kind) => `fault: ${kind}` as const),
] as const

export const byzantineDrawRows = byzantineMisbehaviours.map((row) => `draw: ${row}` as const)
