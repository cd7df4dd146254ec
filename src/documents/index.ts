/**
 * Entry point for collaborative documents, on clients and nodes alike. Web pages load it when they open their first
 * document.
 */
export { Documents } from './documents.ts'
export type { DocumentsParts } from './documents.ts'
export { DocumentLog, explained, openState } from './log.ts'
export { sendInParts, usualPartBytes, withoutEffect } from './parts.ts'
export type { LongCommand } from './parts.ts'
export type { DocumentPorts, Network } from './sender.ts'
export { DeviceMaintenance } from './offline/maintenance.ts'
export type { ChangeList, DocumentStorage } from './offline/storage.ts'
