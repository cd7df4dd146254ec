/**
 * The typed APIs that nodes and clients build on an `Engine`: the key-value store, leases, sessions, streams, draws,
 * auth and program calls.
 */
export { EngineAuth } from './auth.ts'
export type { CredentialMaker } from './auth.ts'
export { key, keys, unchanged } from './conditions.ts'
export { createStore, loadedDocuments } from './create-store.ts'
export { deleteInSteps } from './delete-steps.ts'
export { LazyDocuments } from './documents.ts'
export type { DocumentsPorts, LoadDocuments } from './documents.ts'
export { createDraws } from './draws.ts'
export { createLeases } from './leases.ts'
export { del, get, put, range } from './operations.ts'
export { createPrograms } from './programs.ts'
export { Sessions, holderBound, holderMs } from './session.ts'
export type { HolderMs } from './session.ts'
export type { UpdatePorts } from './conditional.ts'
export { EngineStore } from './store.ts'
export type { StoreEngine } from './store.ts'
export { createStreams } from './streams.ts'
export { txn } from './txn.ts'
export { createSettingsAdmin } from './settings.ts'
