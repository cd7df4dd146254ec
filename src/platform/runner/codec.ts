/** The keys and values of services that are run, for all who read or write them. Nothing here needs Node. */
export * from './state/asking.ts'
export * from './state/keys.ts'
export type * from './state/model.ts'
export * from './state/relaying.ts'
export * from './state/values.ts'
