/** The names of settings and the signed orders of operators, for the command line, which should not load a whole replica. */
export { signChoice } from './divergence/signed-choice.ts'
export { newKeyOrderText } from './draws/key-renewal.ts'
export { drawsObjection } from './draws/signed-changes.ts'
export { checkForMachine } from './members/change-checks.ts'
export { type MemoryMode, memoryModes } from './ports/memory.ts'
export { type Consensus, protocols } from './ports/protocols.ts'
