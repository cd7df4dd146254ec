/** Fills the local copy of a revert with the selected keys, from the cluster's history or from a backup. */
import { NitroError, hex } from '../../../base/index.ts'
import { storedChanges } from '../../../execution/index.ts'
import type { Store } from '../../api/index.ts'
import {
  SnapshotReceiver,
  isEtcdSnapshot,
  nodeCrypto,
  nodeFiles,
  readBackup,
  withEtcdSnapshot,
} from '../../disk/index.ts'
import type { KeyCopy } from './copy.ts'
import { isSelected, readPage, type Selection } from './selection.ts'

/** What all steps of a revert share. */
export interface Scope {
  readonly store: Store
  /** In the order of their keys. */
  readonly selections: readonly Selection[]
  readonly copy: KeyCopy
  readonly timeoutMs: number
  /** Stops the step at the next safe moment. */
  readonly signal: AbortSignal
  /** Gets the number of keys that the step has handled since the last call. */
  readonly onProgress: (keys: number) => void
}

/** A backup to read. */
export interface BackupSource {
  readonly file: string
  readonly keyFile?: string | undefined
  readonly skipHashCheck?: boolean | undefined
  /** Gets the id of the backup's cluster before any key is copied, and may throw to refuse it. */
  readonly checkCluster: (clusterId: string) => void
}

/** Copies the keys as they were at a revision. Throws `Compacted`, `FutureRevision`. */
export async function copyHistory(scope: Scope, revision: number): Promise<void> {
  const { store, copy, timeoutMs, signal, onProgress } = scope
  let count = 0
  for (let left = scope.selections; left.length > 0;) {
    const { page, rest } = await readPage(store, left, { revision, timeoutMs, signal })
    await copy.add(page.entries)
    count += page.entries.length
    onProgress(page.entries.length)
    left = rest
  }
  await copy.seal(count)
}

/**
 * Copies the keys of a backup of NitroState or etcd, and verifies the whole file. Throws `NotFound`, `SnapshotInvalid`,
 * `UnsupportedFormat`, and `InvalidArgument` if the key file is missing or wrong.
 */
export async function copyBackup(scope: Scope, source: BackupSource): Promise<void> {
  const { file, keyFile, skipHashCheck } = source
  if (!(await isEtcdSnapshot(nodeFiles, file))) return copyChunks(scope, source, readBackup(nodeFiles, file, keyFile))
  const options = {
    files: nodeFiles,
    crypto: nodeCrypto,
    skipHashCheck,
    onProgress: () => scope.signal.throwIfAborted(),
  }
  return withEtcdSnapshot(file, options, ({ chunks }) => copyChunks(scope, source, chunks))
}

async function copyChunks(scope: Scope, source: BackupSource, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const { selections, copy, signal, onProgress } = scope
  const receiver = new SnapshotReceiver(nodeCrypto, {
    head: ({ clusterId }) => source.checkCluster(hex(clusterId)),
    async records(batch) {
      const changes = batch
        .flatMap(({ key, value }) => (value === undefined ? [] : storedChanges(key, value)))
        .filter(({ key }) => selections.some((selection) => isSelected(selection, key)))
      await copy.add(changes)
      onProgress(changes.length)
    },
  })
  let isDone = false
  for await (const chunk of chunks) {
    signal.throwIfAborted()
    if (isDone) throw invalid('there is more after its end')
    const number = receiver.wanted
    isDone = (await receiver.accept(chunk)) === 'done'
    if (receiver.wanted === number) throw invalid('chunks are not in order')
  }
  if (!isDone) throw invalid('the last chunk is missing')
}

function invalid(reason: string): NitroError {
  return new NitroError('SnapshotInvalid', `the snapshot is not valid: ${reason}`)
}
