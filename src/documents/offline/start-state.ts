/**
 * Chooses the state from which a client with local storage opens a document: its stored record, the cluster's state, or
 * an empty document.
 */
import { isNitroError } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { InitialContent } from '../initial-content.ts'
import { startStateOf } from '../log.ts'
import type { StartState, DocumentLog } from '../log.ts'
import type { DocumentPorts } from '../sender.ts'
import type { StoredCopy } from './kept-copies.ts'
import type { DocumentRecord, StoredDocument } from './stored-document.ts'

/** Transient errors, after which the document is opened offline. */
const transientCodes: ReadonlySet<string> = new Set([
  'Unavailable',
  'Timeout',
  'ConnectionClosed',
  'NotBootstrapped',
  'Overloaded',
])

interface LogAccess {
  readonly log: DocumentLog
  readonly ports: DocumentPorts
}

/**
 * Prefers the device's record, then the log, then a kept copy, and otherwise starts empty. The initial content `filling`
 * is stored only if no document is known to exist and there are no orphaned journals.
 */
export async function startStateOnDevice(
  access: LogAccess,
  name: string,
  stored: StoredDocument,
  filling: InitialContent | undefined,
  options: RequestOptions,
): Promise<StartState> {
  const { record: kept, orphans: left } = stored
  const hasNothing = (kept?.created ?? 0) === 0 && left.length === 0
  if (kept !== undefined && !(hasNothing && (await stored.missingCopy()) !== undefined)) return startStateFrom(kept)
  const committed = await readLog(access, name, options)
  const copy = committed === undefined && hasNothing ? await stored.missingCopy() : undefined
  if (copy !== undefined) {
    await stored.removeEmptyRecord()
    return startStateFrom(copy)
  }
  // Orphaned journals may name the create revision of their document.
  const created = Math.max(0, ...left.map(({ content }) => content.created))
  const startState = committed ?? {
    cluster: 0,
    created,
    revision: 0,
    open: (writer) => new Doc(writer),
  }
  if (filling !== undefined && startState.created === 0 && left.length === 0) await stored.fill(filling)
  return startState
}

function startStateFrom({ cluster, created, revision, document }: DocumentRecord | StoredCopy): StartState {
  return { cluster, created, revision, open: (writer) => Doc.decode(document, writer) }
}

async function readLog(
  { log, ports }: LogAccess,
  name: string,
  options: RequestOptions,
): Promise<StartState | undefined> {
  const { network } = ports
  if (network !== undefined) {
    await network.known()
    if (!network.isUp()) return undefined
  }
  try {
    return startStateOf(await log.read(name, 0, options))
  } catch (error) {
    if (isNitroError(error) && transientCodes.has(error.code)) return undefined
    throw error
  }
}
