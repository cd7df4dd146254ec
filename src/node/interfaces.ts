/** Builds a node's store, locks and the like for one caller, on the node's own thread or on the application's. */
import type { Logger } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import type { Engine } from '../api/index.ts'
import { LazyDocuments, createInterfaces, holderMs, loadDocuments } from '../store/index.ts'
import type { DocumentsPorts, EngineInterfaces, InterfaceParts } from '../store/index.ts'
import { cronOf } from '../sync/cron.ts'
import type { RequestsOptions } from '../wire/index.ts'
import type { OpenDocuments } from './open-parts.ts'

/** The parts that the owner and all principals of a node share. */
export interface SharedParts<List extends readonly Program[]> extends Required<
  Pick<InterfaceParts<List>, 'session' | 'programs' | 'syncs'>
> {
  readonly openDocuments: OpenDocuments
  readonly timing: RequestsOptions
  readonly logger: Logger | undefined
}

/** `lines` are the caller's connections to the relay for documents. */
export function nodeInterfaces<List extends readonly Program[]>(
  engine: Engine,
  lines: NonNullable<DocumentsPorts['lines']>,
  { timing, logger, openDocuments, ...shared }: SharedParts<List>,
): EngineInterfaces<List> {
  const documents: LazyDocuments = new LazyDocuments(engine, { ...timing, logger, lines }, () => {
    openDocuments.add(documents, engine)
    return loadDocuments()
  })
  return createInterfaces({ ...shared, engine, documents, ports: { ...timing, logger, holderMs, cronOf } })
}
