/**
 * The entry point for a client's offline document storage. It is loaded on first use and excludes the storage code of
 * nodes.
 */
export { openFolder } from './adapters/document-folder.ts'
