/** Documents that many change at once, over any engine. Web pages load this with the first one. */
export { Documents } from './documents.ts'
export type { DocumentsParts } from './documents.ts'
export { DocumentLog } from './log.ts'
export type { DocumentPorts, Network } from './sender.ts'
export { Upkeep } from './device/upkeep.ts'
export type { ChangeList, DocumentStorage } from './device/storage.ts'
