/**
 * Converts the result of statfs to bytes. Linux counts blocks in units of `frsize`. `bsize` is only the preferred size of
 * a transfer, which is 256 times as much on virtiofs.
 */
import type { StatsFs } from 'node:fs'
import type { FileSystemSpace } from '../../../base/index.ts'

const usualBlockBytes = 4096
const askedBlockBytes = new Map<string, Promise<number | undefined>>()

export async function spaceOf(directory: string, stats: StatsFs): Promise<FileSystemSpace | undefined> {
  const { bavail, blocks, bsize, ffree, frsize } = stats
  // A file system without a fixed size, such as ramfs, reports no blocks at all.
  if (blocks === 0) return undefined
  const isPlain = process.platform !== 'linux' || bsize <= usualBlockBytes
  const known = frsize || (isPlain ? bsize : await askBlockBytes(directory))
  const blockBytes = known ?? bsize
  const space = { freeBytes: bavail * blockBytes, totalBytes: blocks * blockBytes, freeFiles: ffree }
  return known === undefined ? { ...space, mayBeOverstated: true } : space
}

/** Some runtimes leave `frsize` out, so the system's `stat` is asked once. */
function askBlockBytes(directory: string): Promise<number | undefined> {
  const answer =
    askedBlockBytes.get(directory) ??
    new Promise<number | undefined>((resolve) => {
      const { execFile } = process.getBuiltinModule('node:child_process')
      execFile('stat', ['-f', '-c', '%S', '--', directory], { timeout: 5_000 }, (_error, printed) =>
        resolve(Number(printed) || undefined),
      )
    }).catch(() => undefined)
  askedBlockBytes.set(directory, answer)
  return answer
}
