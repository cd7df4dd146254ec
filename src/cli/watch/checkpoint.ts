/** The checkpoint file of `nitrostate watch --resume`, which stores the last revision that was handled completely. */
import { fdatasync } from 'node:fs'
import { open, readFile, rename } from 'node:fs/promises'
import { promisify } from 'node:util'
import { NitroError, messageOf } from '../../../base/index.ts'
import { decodeInput } from '../../text/index.ts'
import { note, type CliContext } from '../context.ts'

/**
 * Reads the revision in the file. Undefined if there is no file. Also undefined, with a note, if the file is empty, which a power loss can
 * cause. Throws `InvalidArgument` if the file holds something else.
 */
export async function readCheckpoint(context: CliContext, file: string): Promise<number | undefined> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(file)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unusable(file, error)
  }
  // After a power loss, some file systems have zeros in place of bytes that were not written yet.
  if (bytes.every((byte) => byte === 0)) {
    await note(context, `--resume ${file}: the file is empty, so the watch begins anew`)
    return undefined
  }
  const text = (await decodeInput(bytes, `--resume ${file}`)).trim()
  const revision = /^\d+$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(revision)) return revision
  throw new NitroError('InvalidArgument', `--resume ${file}: the file holds no revision`)
}

/**
 * Replaces the file atomically, so that it holds either an old position or the new one, even after a power loss. Throws
 * `InvalidArgument` if the file can't be written.
 */
export async function writeCheckpoint(file: string, revision: number): Promise<void> {
  const next = `${file}.next`
  try {
    const written = await open(next, 'w')
    try {
      await written.writeFile(`${revision}\n`)
      await promisify(fdatasync)(written.fd)
    } finally {
      await written.close()
    }
    await rename(next, file)
  } catch (error) {
    throw unusable(file, error)
  }
}

function unusable(file: string, cause: unknown): NitroError {
  return new NitroError('InvalidArgument', `--resume ${file}: ${messageOf(cause)}`, { cause })
}
