/**
 * Saves, reads and verifies backups: snapshot files that may be encrypted with age, and may hold the cluster secret.
 *
 * The secret follows the snapshot's last chunk as one more chunk, which is itself a small file of age. So the result of
 * `age -d` is a backup that restores, in which the secret is still encrypted.
 */
import { NitroError } from '../../../base/index.ts'
import type { Crypto, Files } from '../../../base/index.ts'
import { nodeCrypto } from '../adapters/node-crypto.ts'
import { decrypt, encrypt, isEncrypted, joined, readKeyFile } from './age.ts'
import type { DecryptionKeys } from './age.ts'
import { SnapshotCheck, chunksIn, framed, piecesOf, writeWhole } from './file.ts'
import type { RecordVisitor, SnapshotFileInfo } from './file.ts'
import { invalid } from './format.ts'

/** Each read is followed by about a millisecond of work, so a member that verifies a backup goes on serving. */
const readBytes = 64 << 10

/** A summary of a verified backup. */
export interface BackupInfo extends SnapshotFileInfo {
  readonly isEncrypted: boolean
  /** The cluster secret, encrypted to the backup's public keys; undefined if the backup does not hold it. */
  readonly encryptedSecret: Uint8Array | undefined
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
}

/**
 * The chunks of the snapshot in a backup, whether that is plain or encrypted. They are not yet verified: pass them to a
 * `SnapshotReceiver`. Throws `NotFound`, `SnapshotInvalid`, and `InvalidArgument` if the key file is missing or wrong.
 */
export async function* readBackup(files: Files, path: string, keyFile?: string): AsyncIterable<Uint8Array> {
  const { chunks } = await openBackup(files, path, await keysIn(files, keyFile))
  for await (const chunk of chunks) if (!isEncrypted(chunk)) yield chunk
}

/** Reads a whole backup and checks everything. Throws as {@link readBackup} does, and `UnsupportedFormat`. */
export async function verifyBackup(files: Files, path: string, options: VerifyBackupOptions = {}): Promise<BackupInfo> {
  const { keyFile, crypto = nodeCrypto, visit } = options
  return verifyWith(files, path, await keysIn(files, keyFile), new SnapshotCheck(crypto, visit))
}

/**
 * Writes a backup, and reads it again. The file appears only when it is complete, valid and durable, and no plain text of an
 * encrypted backup reaches the disk. Throws `SnapshotInvalid`, and the errors of the disk and of the source.
 */
export async function saveBackup(
  files: Files,
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  { encryptTo, crypto = nodeCrypto, signal }: SaveBackupOptions = {},
): Promise<BackupInfo> {
  const plain = framedAll(chunks)
  try {
    const { pieces, keys } = encryptTo ? await encrypt(plain, encryptTo) : { pieces: plain, keys: undefined }
    const verify = (temporary: string): Promise<BackupInfo> =>
      verifyWith(files, temporary, keys, new SnapshotCheck(crypto), signal)
    return await writeWhole(files, path, pieces, verify)
  } finally {
    // Encryption reads ahead, so the source is open even if the file could not be made.
    await plain.return()
  }
}

/** Encrypts the cluster secret to checked public keys. The result is the last chunk of a backup. */
export async function encryptSecret(secret: Uint8Array, publicKeys: readonly string[]): Promise<Uint8Array> {
  return joined((await encrypt([secret], publicKeys)).pieces)
}

/** The inverse of {@link encryptSecret}. Throws `InvalidArgument`, `SnapshotInvalid`. */
export async function decryptSecret(files: Files, encrypted: Uint8Array, keyFile: string): Promise<Uint8Array> {
  return joined(decrypt([encrypted], await readKeyFile(files, keyFile), 'the cluster secret in the backup'))
}

async function keysIn(files: Files, keyFile: string | undefined): Promise<DecryptionKeys | undefined> {
  return keyFile === undefined ? undefined : readKeyFile(files, keyFile)
}

async function openBackup(
  files: Files,
  path: string,
  keys: DecryptionKeys | undefined,
): Promise<{ readonly chunks: AsyncIterable<Uint8Array>; readonly isEncrypted: boolean }> {
  const pieces = (): AsyncIterable<Uint8Array> => piecesOf(files, path, readBytes)
  for await (const start of pieces()) {
    if (!isEncrypted(start)) return { chunks: chunksIn(pieces()), isEncrypted: false }
    if (keys !== undefined) return { chunks: chunksIn(decrypt(pieces(), keys, path)), isEncrypted: true }
    throw new NitroError('InvalidArgument', `${path} is encrypted; give the file with its private key (--key-file)`)
  }
  throw invalid('the file is empty')
}

async function verifyWith(
  files: Files,
  path: string,
  keys: DecryptionKeys | undefined,
  check: SnapshotCheck,
  signal?: AbortSignal,
): Promise<BackupInfo> {
  const backup = await openBackup(files, path, keys)
  let encryptedSecret: Uint8Array | undefined
  for await (const chunk of backup.chunks) {
    signal?.throwIfAborted()
    if (check.isDone && encryptedSecret === undefined && isEncrypted(chunk)) encryptedSecret = chunk.slice()
    else await check.accept(chunk)
  }
  return { ...check.finish(), isEncrypted: backup.isEncrypted, encryptedSecret }
}

async function* framedAll(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) yield framed(chunk)
}
