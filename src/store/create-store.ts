/** Creates a `Store` for Node, which loads the code for documents when the first document is used. */
import { loadOnDemand } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { LazyDocuments } from './documents.ts'
import type { DocumentsCode, DocumentsPorts, LoadDocuments } from './documents.ts'
import { EngineStore } from './store.ts'
import type { StoreEngine } from './store.ts'

let loaded: DocumentsCode | undefined

/** Supplies the code in advance. Virtual time does so, because it would run on while an `import()` takes real time. */
export function preloadDocuments(code: DocumentsCode): void {
  loaded = code
}

export const loadDocuments: LoadDocuments = async () =>
  (loaded ??= await loadOnDemand('documents', () => import('../documents/index.ts')))

/**
 * Creates a store with its own `LazyDocuments`. Code that needs to close the documents constructs an `EngineStore`
 * directly.
 */
export function createStore(engine: StoreEngine, ports: DocumentsPorts): Store {
  return new EngineStore(engine, ports, new LazyDocuments(engine, ports, loadDocuments))
}
