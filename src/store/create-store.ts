/** Stores in Node. A web page must not reach this file, which imports the code of documents statically. */
import type { Store } from '../api/index.ts'
import * as documents from '../documents/index.ts'
import { LazyDocuments } from './documents.ts'
import type { DocumentsPorts, LoadDocuments } from './documents.ts'
import { EngineStore } from './store.ts'
import type { StoreEngine } from './store.ts'

/** Takes no real time, so documents also open under virtual time. */
export const loadedDocuments: LoadDocuments = () => Promise.resolve(documents)

/** A store with documents of its own. Whoever has to close the documents makes an `EngineStore` with them instead. */
export function createStore(engine: StoreEngine, ports: DocumentsPorts): Store {
  return new EngineStore(engine, ports, new LazyDocuments(engine, ports, loadedDocuments))
}
