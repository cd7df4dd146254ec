/** Creates a `Store` for Node, which loads the code for documents when the first document is used. */
import { ifStillRunningAfter, loadOnDemand } from '../../base/index.ts'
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

/** Long enough that neither a start nor a short command pays for the code. */
const loadAheadMs = 5_000
let isLoadPlanned = false

/** Loads the rest of the store's code in a process that stays, since a deploy may replace the package's files before their first use. */
export function loadStoreAhead(): void {
  if (loaded !== undefined || isLoadPlanned) return
  isLoadPlanned = true
  ifStillRunningAfter(loadAheadMs, () => {
    // After a failure, the first use tries again and reports it.
    void loadDocuments()
      .then(() => loadOnDemand('update logs', () => import('./updates.ts')))
      .catch(() => undefined)
  })
}

/**
 * Creates a store with its own `LazyDocuments`. Code that needs to close the documents constructs an `EngineStore`
 * directly.
 */
export function createStore(engine: StoreEngine, ports: DocumentsPorts): Store {
  return new EngineStore(engine, ports, new LazyDocuments(engine, ports, loadDocuments))
}
