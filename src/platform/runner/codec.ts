/**
 * Exports the keys, types and codecs of the deployment state, for all code that reads or writes it. Nothing here needs
 * Node.
 */
export * from './state/queries.ts'
export * from './state/keys.ts'
export type * from './state/model.ts'
export * from './state/relay-protocol.ts'
export * from './state/values.ts'
