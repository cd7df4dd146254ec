/**
 * Chooses the state from which a client with local storage opens a document: its stored record, the cluster's state, or
 * an empty document.
 */
import { isNitroError } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { Initial } from '../initial.ts'
import { beginningOf } from '../log.ts'
import type { Beginning, DocumentLog } from '../log.ts'
import type { DocumentPorts } from '../sender.ts'
import type { Shelf } from './shelf.ts'

/** Transient errors, after which the document is opened offline. */
const passing: ReadonlySet<string> = new Set([
  'Unavailable',
  'Timeout',
  'ConnectionClosed',
  'NotBootstrapped',
  'Overloaded',
])

interface Place {
  readonly log: DocumentLog
  readonly ports: DocumentPorts
}

/**
 * Prefers the device's record, then the log, and starts empty if the log is unreachable. The initial content `filling`
 * is stored only if no document is known to exist and there are no orphaned journals.
 */
export async function beginOnDevice(
  place: Place,
  name: string,
  shelf: Shelf,
  filling: Initial | undefined,
  options: RequestOptions,
): Promise<Beginning> {
  const { kept, left } = shelf
  if (kept !== undefined) {
    const { created, revision, document } = kept
    return { created, revision, open: (writer) => Doc.decode(document, writer) }
  }
  // Orphaned journals may name the create revision of their document.
  const created = Math.max(0, ...left.map(({ content }) => content.created))
  const beginning = (await readLog(place, name, options)) ?? { created, revision: 0, open: (writer) => new Doc(writer) }
  if (filling !== undefined && beginning.created === 0 && left.length === 0) await shelf.fill(filling)
  return beginning
}

async function readLog({ log, ports }: Place, name: string, options: RequestOptions): Promise<Beginning | undefined> {
  const { network } = ports
  if (network !== undefined) {
    await network.known()
    if (!network.isUp()) return undefined
  }
  try {
    return beginningOf(await log.read(name, 0, options))
  } catch (error) {
    if (isNitroError(error) && passing.has(error.code)) return undefined
    throw error
  }
}
