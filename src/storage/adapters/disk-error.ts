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
  EROFS: 'DirectoryUnusable',
  ENOTDIR: 'DirectoryUnusable',
  EISDIR: 'DirectoryUnusable',
}

/** A system error as a NitroError: `NotFound`, `DiskFull`, `DirectoryUnusable`, and `DiskFailed` for all others. */
export function diskError(thrown: unknown, operation: string, path: string): NitroError {
  if (thrown instanceof NitroError) return thrown
  const errno = isError(thrown) && 'code' in thrown ? String(thrown.code) : 'unknown'
  return new NitroError(codeOf[errno] ?? 'DiskFailed', `${operation} ${path}: ${messageOf(thrown)}`, {
    details: { operation, path, errno },
    cause: thrown,
  })
}
