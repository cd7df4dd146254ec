/**
 * Reads a part of a file past the system's page cache (`O_DIRECT`), so that the bytes come from the disk and no cached
 * page is evicted. Where the system or the file system cannot do that, it is an ordinary read.
 */
import { constants, promises } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { workloadAt } from './node-file-handle.ts'
import { runRepeatable } from './thread-pool.ts'

/** Direct reads need a position, a length and a memory address that are multiples of the disk's block size. */
const alignmentBytes = 4096
/** The memory of every buffer begins at a multiple of this. */
const allocationBytes = 16

/** Up to `length` bytes from `offset`; fewer only at the end of the file. Throws the system's errors. */
export async function readUncached(path: string, offset: number, length: number): Promise<Uint8Array> {
  const start = offset - (offset % alignmentBytes)
  const span = Math.ceil((offset + length - start) / alignmentBytes) * alignmentBytes
  const bytes = await runRepeatable<Uint8Array>(
    workloadAt(path, 'files'),
    () => readInPool(path, start, span),
    (thread) => thread.call('readAligned', path, start, span, alignmentBytes, allocationBytes),
  )
  return bytes.subarray(offset - start, offset - start + length)
}

async function readInPool(path: string, start: number, span: number): Promise<Uint8Array> {
  const { O_DIRECT, O_RDONLY } = constants as { readonly O_DIRECT?: number; readonly O_RDONLY: number }
  const memory = new Uint8Array(span + alignmentBytes)
  const direct =
    O_DIRECT === undefined
      ? undefined
      : await withFile(path, O_RDONLY | O_DIRECT, (file) => readAligned(file, memory, start, span)).catch(ifInvalid)
  return direct ?? withFile(path, O_RDONLY, (file) => fill(file, memory.subarray(0, span), start))
}

/** JavaScript does not show the address of a buffer, so each place in it is tried until the system accepts one. */
async function readAligned(
  file: FileHandle,
  memory: Uint8Array,
  start: number,
  span: number,
): Promise<Uint8Array | undefined> {
  for (let shift = alignmentBytes; shift > 0; shift -= allocationBytes) {
    const bytes = await fill(file, memory.subarray(shift, shift + span), start).catch(ifInvalid)
    if (bytes !== undefined) return bytes
  }
  return undefined
}

async function fill(file: FileHandle, room: Uint8Array, start: number): Promise<Uint8Array> {
  let done = 0
  while (done < room.length) {
    const { bytesRead } = await file.read(room, done, room.length - done, start + done)
    done += bytesRead
    if (bytesRead === 0 || (done < room.length && start + done >= (await file.stat()).size)) break
  }
  return room.subarray(0, done)
}

async function withFile<T>(path: string, flags: number, use: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await promises.open(path, flags)
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}

function ifInvalid(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error
  return undefined
}
