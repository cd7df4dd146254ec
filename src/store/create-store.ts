/**
 * Creates a `Store` for Node, with the document code imported statically. Browser bundles must not include this file.
 */
import type { Store } from '../api/index.ts'
import * as documents from '../documents/index.ts'
import { LazyDocuments } from './documents.ts'
import type { DocumentsPorts, LoadDocuments } from './documents.ts'
import { EngineStore } from './store.ts'
import type { StoreEngine } from './store.ts'

/** Takes no real time, so documents also open under virtual time. */
export const loadedDocuments: LoadDocuments = () => Promise.resolve(documents)

/**
 * Creates a store with its own `LazyDocuments`. Code that needs to close the documents constructs an `EngineStore`
 * directly.
 */
export function createStore(engine: StoreEngine, ports: DocumentsPorts): Store {
  return new EngineStore(engine, ports, new LazyDocuments(engine, ports, loadedDocuments))
}
