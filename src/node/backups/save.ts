/** Saves a backup of a node, or of a client's cluster, to a file. */
import { NitroError, OptionRules, checkList, hex, isNitroError, systemRandom } from '../../../base/index.ts'
import { requestRules } from '../../api/codec.ts'
import type { Admin, RequestOptions, Store } from '../../api/index.ts'
import { checkPublicKeys, nodeFiles, saveBackup } from '../../disk/index.ts'

/** Options of {@link saveSnapshot}. Without `timeoutMs` there is no time limit. */
export interface SaveSnapshotOptions extends RequestOptions {
  /** Public keys of age. With them the file is encrypted, and holds the cluster secret. */
  readonly encryptTo?: readonly string[] | undefined
  /** False leaves the cluster secret out of an encrypted file. */
  readonly secret?: boolean | undefined
  /** Gets the number of bytes that have arrived so far. */
  readonly onProgress?: ((bytes: number) => void) | undefined
}

/** Facts about a saved backup. */
export interface SaveSnapshotResult {
  /** The cluster id, 64 hexadecimal digits. */
  readonly clusterId: string
  /** The log index, term and revision of the state. */
  readonly index: number
  readonly term: number
  readonly revision: number
  /** The number of stored records, and their size. */
  readonly records: number
  readonly bytes: number
  /** Whether the file has the cluster secret. */
  readonly holdsSecret: boolean
  /** Set if the backup may lack writes that were acknowledged before the call, because its member is cut off or behind. */
  readonly warning?: string
}

const rules = new OptionRules<SaveSnapshotOptions>(
  { encryptTo: 'any', secret: 'boolean', onProgress: 'function', ...requestRules.types },
  { strict: true },
)
const freshnessMs = 3_000

/**
 * Saves the whole state to a file that `restoreSnapshot` takes. `source` is a node, or a client with root. The file appears only
 * when it is complete, verified and durable. Throws `Unavailable`, `PermissionDenied`, `InvalidArgument`, `NotFound` (the
 * directory), `DiskFull`, and `DiskFailed`, also if another save to the same file begins meanwhile.
 */
export async function saveSnapshot(
  source: { readonly admin: Admin; readonly store: Store },
  file: string,
  options: SaveSnapshotOptions = {},
): Promise<SaveSnapshotResult> {
  if (source?.admin === undefined || typeof file !== 'string')
    throw new NitroError('InvalidArgument', "give a node or client and a path, as in saveSnapshot(node, 'backup.snap')")
  rules.check(options, 'saveSnapshot')
  const { secret = true, onProgress, timeoutMs, signal } = options
  let { encryptTo } = options
  if (encryptTo !== undefined) {
    checkList(encryptTo, 'encryptTo', "['age1...']")
    encryptTo = await checkPublicKeys(encryptTo, 'encryptTo')
  }
  const latest = await latestRevision(source.store, { timeoutMs: Math.min(timeoutMs ?? Infinity, freshnessMs), signal })
  async function* chunks(): AsyncIterable<Uint8Array> {
    let bytes = 0
    for await (const chunk of source.admin.snapshot({ timeoutMs, signal, secretFor: secret ? encryptTo : undefined })) {
      bytes += chunk.length
      onProgress?.(bytes)
      yield chunk
    }
  }
  const saved = await saveBackup(nodeFiles, file, chunks(), { encryptTo, signal, random: systemRandom })
  const { index, term, revision, records, bytes } = saved
  const result = {
    clusterId: hex(saved.clusterId),
    index,
    term,
    revision,
    records,
    bytes,
    holdsSecret: saved.encryptedSecret !== undefined,
  }
  if (typeof latest === 'number' && revision >= latest) return result
  const why =
    typeof latest === 'number'
      ? `is behind the cluster's revision ${latest}`
      : `could not confirm its state with a majority (${latest})`
  return {
    ...result,
    warning: `the backup may be stale, because its member ${why}; if you can, save one from another member`,
  }
}

/** The revision of a linearizable read, which also lets the member catch up; or the code of its error. */
async function latestRevision(store: Store, options: RequestOptions): Promise<number | string> {
  try {
    return (await store.range({ start: 'a', end: 'a\0', countOnly: true, consistency: 'linearizable', ...options }))
      .revision
  } catch (error) {
    if (!isNitroError(error)) throw error
    return error.code
  }
}
