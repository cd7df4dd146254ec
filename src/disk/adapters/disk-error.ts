/** Names the system's errors after what the operator has to do. */
import type { ErrorCode } from '../../../base/index.ts'
import { NitroError, isError, messageOf } from '../../../base/index.ts'

const codeOf: Readonly<Record<string, ErrorCode>> = {
  ENOENT: 'NotFound',
  ENOSPC: 'DiskFull',
  EFBIG: 'DiskFull',
  EDQUOT: 'DiskFull',
  EACCES: 'DirectoryUnusable',
  EPERM: 'DirectoryUnusable',
  ERR_ACCESS_DENIED: 'DirectoryUnusable',
  EROFS: 'DirectoryUnusable',
  ENOTDIR: 'DirectoryUnusable',
  EISDIR: 'DirectoryUnusable',
}

const cannotSync =
  "Node's permission model is not supported for data on disk, because it forbids syncing files: run without --permission"

/**
 * A system error as a NitroError: `NotFound`, `DiskFull`, `DirectoryUnusable`, `InvalidArgument` if Node's permission model
 * forbids syncing, and `DiskFailed` for all others.
 */
export function diskError(thrown: unknown, operation: string, path: string): NitroError {
  if (thrown instanceof NitroError) return thrown
  const errno = isError(thrown) && 'code' in thrown ? String(thrown.code) : 'unknown'
  const more = { details: { operation, path, errno }, cause: thrown }
  // Node names the `resource` if a flag could allow it. No flag allows syncing.
  if (errno === 'ERR_ACCESS_DENIED' && operation.startsWith('sync') && !(thrown as { resource?: string }).resource)
    return new NitroError('InvalidArgument', `${operation} ${path}: ${cannotSync}`, more)
  return new NitroError(codeOf[errno] ?? 'DiskFailed', `${operation} ${path}: ${messageOf(thrown)}`, more)
}
