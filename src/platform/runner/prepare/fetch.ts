/** Fetches a release's source from the cluster, git or npm, and verifies it against the pinned hash or commit. */
import { createHash } from 'node:crypto'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import { piecesOf } from '../deploy/upload.ts'
import type { Preparation } from '../host/preparing.ts'
import { fetchGit } from '../sources/git.ts'
import { fetchPackage } from '../sources/npm.ts'
import { unpack } from '../sources/unpack.ts'
import { runLimits } from '../state/values.ts'

/**
 * Throws `BuildFailed`, `InvalidArgument`, and the store's errors. Creates and removes the temporary directory
 * `scratch`.
 */
export async function fetchSource(
  store: Store,
  preparation: Preparation,
  into: string,
  scratch: string,
): Promise<void> {
  const { release, signal, say } = preparation
  const { source } = release
  const tools = { directory: scratch, signal, say }
  await mkdir(scratch)
  try {
    if ('folder' in source) {
      const archive = join(scratch, 'code.tgz')
      await writeFile(archive, verified(store, preparation, source.folder))
      await unpack(archive, into, { signal })
    } else if ('git' in source) {
      say(`fetches commit ${source.commit.slice(0, 12)} of ${source.git}`)
      const commit = await fetchGit({ ...source, ref: source.commit }, into, tools)
      if (commit !== source.commit)
        throw new NitroError('BuildFailed', `${source.commit} is no commit of ${source.git}`)
    } else {
      say(`fetches ${source.npm}`)
      await fetchPackage({ spec: source.npm, pinned: source.integrity }, into, tools)
    }
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

async function* verified(store: Store, { place, signal }: Preparation, hash: string): AsyncGenerator<Uint8Array> {
  const seen = createHash('sha256')
  let bytes = 0
  for await (const piece of piecesOf(store, place.namespace, hash, signal)) {
    bytes += piece.length
    if (bytes > runLimits.folderBytesMax) break
    seen.update(piece)
    yield piece
  }
  if (seen.digest('hex') === hash) return
  const what = bytes === 0 ? 'is not in the cluster' : 'in the cluster is not the one that was packed'
  throw new NitroError('BuildFailed', `the folder of this release ${what}: run it again`)
}
