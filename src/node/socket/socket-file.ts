/**
 * The file in a data directory that says where its node's socket is, or why it has none. The socket itself lies elsewhere,
 * because tools that copy a directory refuse sockets, and because its path must be short (ADR 0092).
 */
import { lstatSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { MemberFileName } from '../../replica/index.ts'

export interface SocketRecord {
  /** The {@link directoryId} of the directory that the node has opened. */
  readonly directory: string
  readonly pid: number
  /** Undefined on Windows. */
  readonly uid?: number | undefined
  /** Either this or `failure` is set. */
  readonly path?: string
  readonly failure?: string
}

const fileName: MemberFileName = 'socket-path'

/** Stays the same when a directory is renamed, and differs in every copy of it. */
export function directoryId(dataDir: string): string {
  const { dev, ino } = statSync(dataDir, { bigint: true })
  // Some network drives of Windows number no files.
  return ino === 0n ? realpathSync(dataDir) : `${dev}:${ino}`
}

/** Undefined if the file is missing, damaged or not readable. */
export function readSocketFile(dataDir: string): SocketRecord | undefined {
  try {
    const record = JSON.parse(readFileSync(join(dataDir, fileName), 'utf8')) as SocketRecord
    return typeof (record.path ?? record.failure) === 'string' ? record : undefined
  } catch {
    return undefined
  }
}

/** The file is made anew, so that nothing is written through a link, such as the hard link of `cp -l`. */
export function writeSocketFile(dataDir: string, record: SocketRecord): void {
  removeSocketFile(dataDir)
  writeFileSync(join(dataDir, fileName), JSON.stringify(record), { flag: 'wx', mode: 0o600 })
}

export function removeSocketFile(dataDir: string): void {
  rmSync(join(dataDir, fileName), { force: true })
}

/** Whether only that user can enter the folder of a socket. Once a folder is gone, anybody may make one of its name. */
export function isInPrivateFolder(path: string, uid: number | undefined): boolean {
  try {
    const folder = lstatSync(dirname(path))
    return folder.isDirectory() && folder.uid === uid && (folder.mode & 0o077) === 0
  } catch {
    return false
  }
}
