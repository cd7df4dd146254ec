/**
 * Exports the keys, types and codecs of the deployment state, for all code that reads or writes it. Nothing here needs
 * Node.
 */
export * from './state/asking.ts'
export * from './state/keys.ts'
export type * from './state/model.ts'
export * from './state/relaying.ts'
export * from './state/values.ts'
