/**
 * The entry point of a node's storage: the write-ahead log and its witness (hard-state file), the identity file, the
 * state database and snapshots, with real and in-memory implementations of the disk ports.
 */
export { absolutePath } from './adapters/absolute-path.ts'
export { buildFolderOf } from './adapters/build-folder.ts'
export { copyDirectory, holdDirectory, isWithin } from './adapters/directory-copy.ts'
export { scratchCipher } from './adapters/scratch-cipher.ts'
export { temporaryFolder } from './adapters/temporary-folder.ts'
export { levelFactory } from './adapters/level.ts'
export { nodeCrypto } from './adapters/node-crypto.ts'
export { diskError } from './adapters/disk-error.ts'
export { memoryLimit } from './adapters/memory-limit.ts'
export { giveToOwnerOf, makeDirectoryForOwner, otherOwnerOf } from './adapters/directory-owner.ts'
export { isInRelease } from './adapters/release-folder.ts'
export { nodeFiles } from './adapters/node-files.ts'
export { nodeKeys } from './adapters/node-keys.ts'
export { nodeSecrets } from './adapters/node-secrets.ts'
export { nodeSignatures } from './adapters/node-signatures.ts'
export { isEtcdSnapshot, withEtcdSnapshot } from './etcd/snapshot.ts'
export type { EtcdSnapshotInfo } from './etcd/snapshot.ts'
export { SmallFile } from './small-file.ts'
export { encodeIdentity, loadIdentity, readIdentity, writeIdentity } from './identity.ts'
export type { Identity, IdentityFounder, IdentityStage } from './identity.ts'
export type { DurableLog, LogBatch } from './log/log.ts'
export { lockDirectory, lockName } from './lock.ts'
export { lastIndexOfLog, openLog } from './log/open.ts'
export type { LogOptions } from './log/open.ts'
export { incarnationOfLog, salvageLog } from './log/salvage.ts'
export { MemoryFiles } from './memory/files.ts'
export type { MemoryDelay } from './memory/files.ts'
export { MemoryKvFactory } from './memory/kv.ts'
export type { MemoryKv } from './memory/kv.ts'
export { DiskSpace } from './space/disk-space.ts'
export { diskLimits } from './space/levels.ts'
export { meteredFiles, meteredKv } from './space/metered.ts'
export { discardState, openTemporaryState, openState } from './state/state.ts'
export type { Replacement, StateDirectory, StateOptions } from './state/state.ts'
export { checkPublicKeys, generateBackupKey, isEncrypted, publicKeysOf } from './snapshot/age.ts'
export type { DecryptionKeys } from './snapshot/age.ts'
export {
  decryptSecret,
  encryptSecret,
  keysIn,
  openBackup,
  readBackup,
  saveBackup,
  saveChunks,
  verifyBackup,
} from './snapshot/backup.ts'
export type { BackupInfo } from './snapshot/backup.ts'
export { SnapshotCheck, piecesOf, readSnapshotFile, saveSnapshotFile, verifySnapshotFile } from './snapshot/file.ts'
export type { SnapshotFileInfo } from './snapshot/file.ts'
export { changesFormat, chunkBytesMax, decodeChunk, encodeChunk, payloadBytesMax } from './snapshot/format.ts'
export type { SnapshotHead } from './snapshot/format.ts'
export { SnapshotReceiver } from './snapshot/receiver.ts'
export type { SnapshotTarget } from './snapshot/receiver.ts'
export { SnapshotSender } from './snapshot/sender.ts'
