/**
 * Saves, reads and verifies backups: snapshot files that may be encrypted with age, and may hold the cluster secret.
 *
 * The secret follows the snapshot's last chunk as one more chunk, which is itself a small file of age. So the result of
 * `age -d` is a backup that restores, in which the secret is still encrypted.
 */
import { ByteReader, NitroError, concatBytes } from '../../../base/index.ts'
import type { Crypto, Files, Random } from '../../../base/index.ts'
import { nodeCrypto } from '../adapters/node-crypto.ts'
import { decrypt, encrypt, encryptVerifiably, isEncrypted, joined, readKeyFile } from './age.ts'
import type { DecryptionKeys } from './age.ts'
import { SnapshotCheck, chunksIn, framed, piecesOf, writeWhole } from './file.ts'
import type { RecordVisitor, SnapshotFileInfo } from './file.ts'
import { decodeChunk, invalid, isMinRevisionChunk } from './format.ts'

/** Each read is followed by about a millisecond of work, so a member that verifies a backup goes on serving. */
const readBytes = 64 << 10

/** A summary of a verified backup. */
export interface BackupInfo extends SnapshotFileInfo {
  readonly isEncrypted: boolean
  /** The cluster secret, encrypted to the backup's public keys; undefined if the backup does not hold it. */
  readonly encryptedSecret: Uint8Array | undefined
  /** Only in a merged backup: the least revision at which a restored cluster continues. */
  readonly minRevision?: number
}

export interface VerifyBackupOptions {
  /** Needed for an encrypted backup. */
  readonly keyFile?: string | undefined
  readonly crypto?: Crypto | undefined
  readonly visit?: RecordVisitor | undefined
}

export interface SaveBackupOptions {
  /** Checked public keys. Without them the file is plain. */
  readonly encryptTo?: readonly string[] | undefined
  readonly crypto?: Crypto | undefined
  /** Stops the verification. The source of the chunks watches it by itself. */
  readonly signal?: AbortSignal | undefined
  /** Names the temporary file. It is needed wherever another process may save to the same path at the same time. */
  readonly random?: Random | undefined
}

/**
 * The chunks of the snapshot in a backup, whether that is plain or encrypted. They are not yet verified: pass them to a
 * `SnapshotReceiver`. Throws `NotFound`, `SnapshotInvalid`, and `InvalidArgument` if the key file is missing or wrong.
 */
export async function* readBackup(files: Files, path: string, keyFile?: string): AsyncIterable<Uint8Array> {
  const { chunks } = await openBackup(files, path, await keysIn(files, keyFile))
  for await (const chunk of chunks) if (!isEncrypted(chunk) && !isMinRevisionChunk(chunk)) yield chunk
}

/** Reads a whole backup and checks everything. Throws as {@link readBackup} does, and `UnsupportedFormat`. */
export async function verifyBackup(files: Files, path: string, options: VerifyBackupOptions = {}): Promise<BackupInfo> {
  const { keyFile, crypto = nodeCrypto, visit } = options
  return verifyOpened(await openBackup(files, path, await keysIn(files, keyFile)), { crypto, visit })
}

/**
 * Writes a backup, and reads it again. The file appears only when it is complete, valid and durable, and no plain text of an
 * encrypted backup reaches the disk. Throws `SnapshotInvalid`, and the errors of the disk and of the source.
 */
export function saveBackup(
  files: Files,
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  { encryptTo, crypto = nodeCrypto, signal, random }: SaveBackupOptions = {},
): Promise<BackupInfo> {
  return saveChunks(
    files,
    path,
    chunks,
    encryptTo,
    (written) => verifyOpened(written, { crypto, signal }),
    undefined,
    random,
  )
}

/** As {@link saveBackup}, for any file of chunks. `verify` gets what is on the disk. `stepBytes` are written or read at once. */
export async function saveChunks<T>(
  files: Files,
  path: string,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  encryptTo: readonly string[] | undefined,
  verify: (written: OpenedBackup) => Promise<T>,
  stepBytes?: number,
  random?: Random,
): Promise<T> {
  const plain = framedAll(chunks)
  try {
    const { pieces, keys } = encryptTo ? await encryptVerifiably(plain, encryptTo) : { pieces: plain, keys: undefined }
    return await writeWhole(
      files,
      path,
      stepBytes === undefined ? pieces : gathered(pieces, stepBytes),
      async (temporary) => verify(await openBackup(files, temporary, keys, stepBytes)),
      random,
    )
  } finally {
    // Encryption reads ahead, so the source is open even if the file could not be made.
    await plain.return()
  }
}

/** Encrypts the cluster secret to checked public keys. The result is the last chunk of a backup. */
export async function encryptSecret(secret: Uint8Array, publicKeys: readonly string[]): Promise<Uint8Array> {
  return joined(await encrypt([secret], publicKeys))
}

/** The inverse of {@link encryptSecret}. Throws `InvalidArgument`, `SnapshotInvalid`. */
export async function decryptSecret(files: Files, encrypted: Uint8Array, keyFile: string): Promise<Uint8Array> {
  return joined(decrypt([encrypted], await readKeyFile(files, keyFile), 'the cluster secret in the backup'))
}

export async function keysIn(files: Files, keyFile: string | undefined): Promise<DecryptionKeys | undefined> {
  return keyFile === undefined ? undefined : readKeyFile(files, keyFile)
}

interface OpenedBackup {
  readonly chunks: AsyncIterable<Uint8Array>
  readonly isEncrypted: boolean
}

/** All chunks of a plain or encrypted file, not yet verified. */
export async function openBackup(
  files: Files,
  path: string,
  keys: DecryptionKeys | undefined,
  stepBytes: number = readBytes,
): Promise<OpenedBackup> {
  const pieces = (): AsyncIterable<Uint8Array> => piecesOf(files, path, stepBytes)
  for await (const start of pieces()) {
    if (!isEncrypted(start)) return { chunks: chunksIn(pieces()), isEncrypted: false }
    if (keys !== undefined) return { chunks: chunksIn(decrypt(pieces(), keys, path)), isEncrypted: true }
    throw new NitroError('InvalidArgument', `${path} is encrypted; give the file with its private key (--key-file)`)
  }
  throw invalid('the file is empty')
}

async function verifyOpened(
  backup: OpenedBackup,
  { crypto = nodeCrypto, visit, signal }: VerifyBackupOptions & SaveBackupOptions,
): Promise<BackupInfo> {
  const check = new SnapshotCheck(crypto, visit)
  let minRevision: number | undefined
  let encryptedSecret: Uint8Array | undefined
  for await (const chunk of backup.chunks) {
    signal?.throwIfAborted()
    if (check.isDone && encryptedSecret === undefined && isEncrypted(chunk)) encryptedSecret = chunk.slice()
    else if (check.isDone && minRevision === undefined && isMinRevisionChunk(chunk))
      minRevision = new ByteReader(decodeChunk(crypto, chunk).payload).u64()
    else await check.accept(chunk)
  }
  return {
    ...check.finish(),
    isEncrypted: backup.isEncrypted,
    encryptedSecret,
    ...(minRevision !== undefined && { minRevision }),
  }
}

async function* framedAll(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) yield framed(chunk)
}

async function* gathered(pieces: AsyncIterable<Uint8Array>, bytesMin: number): AsyncIterable<Uint8Array> {
  const waiting: Uint8Array[] = []
  let bytes = 0
  for await (const piece of pieces) {
    waiting.push(piece)
    bytes += piece.length
    if (bytes < bytesMin) continue
    yield concatBytes(waiting.splice(0))
    bytes = 0
  }
  if (bytes > 0) yield concatBytes(waiting)
}
