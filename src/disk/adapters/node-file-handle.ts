/** An open file of `nodeFiles`. Callback functions are used on hot paths: they cost less CPU than fs.promises. */
import * as fs from 'node:fs'
import { basename, dirname } from 'node:path'
import type { FileHandle } from '../../../base/index.ts'
import { copyPrefix } from '../log/segment.ts'
import type { BlockingThread } from './blocking-thread.ts'
import { withDescriptors } from './descriptor-shortage.ts'
import { diskError } from './disk-error.ts'
import { runRepeatable, threadPool } from './thread-pool.ts'
import type { PoolCall, Workload } from './thread-pool.ts'

type Settle<T> = (error: NodeJS.ErrnoException | null, value: T) => void
type Change = (thread: BlockingThread, descriptor: number) => Promise<void>

export function call<T = void>(start: (settle: Settle<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => start((error, value) => (error ? reject(error) : resolve(value))))
}

const noop = (): void => undefined

/** The files that are open with `isLog`. */
export const logFiles: Set<NodeFileHandle> = new Set()

/** A path outside the open data directories may be on a mount that hangs, such as a folder for backups. */
export function workloadAt(path: string, usual: Workload): Workload {
  const isOwn = [...logFiles].some((log) => `${path}/`.startsWith(log.path.replace(/[^/]+\/[^/]+$/, '')))
  return isOwn ? usual : 'elsewhere'
}

/**
 * An open file. The system gives the number of a closed descriptor to the next file that is opened, so the descriptor must never be used
 * after it is closed: `close` refuses all later operations, and waits for those that have begun.
 */
export class NodeFileHandle implements FileHandle {
  /** That of a log file follows its renames. */
  path: string
  /** The newest copy that has replaced this file, or is about to. */
  copyStats: fs.BigIntStats | undefined
  private descriptor: number
  private readonly flags: number
  private readonly isLog: boolean
  /** Whether the system syncs each write itself: that takes one trip to the thread pool instead of two. */
  private readonly writesAreDurable: boolean
  private readonly running = new Set<Promise<unknown>>()
  private isClosed = false
  /** Durable writes do not cover a truncation, so `sync` has work to do while these two differ. */
  private truncations = 0
  private syncedTruncations = 0

  /** `flags` are those that open the existing file. */
  constructor(descriptor: number, path: string, flags: number, isLog: boolean) {
    this.descriptor = descriptor
    this.path = path
    this.flags = flags
    this.isLog = isLog
    this.writesAreDurable = (flags & fs.constants.O_DSYNC) !== 0
    if (isLog) logFiles.add(this)
  }

  async size(): Promise<number> {
    const inThread = (thread: BlockingThread): Promise<fs.Stats> => thread.call('fstatSync', this.descriptor)
    const inPool = (): Promise<fs.Stats> => call((settle) => fs.fstat(this.descriptor, settle))
    return (await this.run('stat', inPool, inThread, inThread)).size
  }

  read(offset: number, length: number, buffer?: Uint8Array): Promise<Uint8Array> {
    const inPool = async (): Promise<Uint8Array> => {
      const bytes =
        buffer !== undefined && buffer.length >= length ? buffer.subarray(0, length) : new Uint8Array(length)
      let done = 0
      while (done < length) {
        const count = await call<number>((settle) =>
          fs.read(this.descriptor, bytes, done, length - done, offset + done, settle),
        )
        if (count === 0) break
        done += count
      }
      return bytes.subarray(0, done)
    }
    return this.run('read', inPool, (thread) => thread.call('read', this.descriptor, offset, length))
  }

  readSync(offset: number, length: number): Uint8Array {
    this.mustBeOpen('read')
    const bytes = new Uint8Array(length)
    let done = 0
    try {
      while (done < length) {
        const count = fs.readSync(this.descriptor, bytes, done, length - done, offset + done)
        if (count === 0) break
        done += count
      }
    } catch (error) {
      throw diskError(error, 'read', this.path)
    }
    return bytes.subarray(0, done)
  }

  write(offset: number, data: Uint8Array): Promise<void> {
    // The rest of a short write must not go to a copy that has replaced the file meanwhile.
    const { descriptor } = this
    const writeFrom = (done: number, settle: Settle<void>): void =>
      fs.write(descriptor, data, done, data.length - done, offset + done, (error, count) => {
        if (error === null && done + count < data.length) writeFrom(done + count, settle)
        else settle(error)
      })
    return this.change(
      'write',
      () => call((settle) => writeFrom(0, settle)),
      (thread, target) => thread.call('write', target, offset, data),
    )
  }

  writeSync(offset: number, data: Uint8Array): void {
    this.mustBeOpen('write')
    try {
      let done = 0
      while (done < data.length) done += fs.writeSync(this.descriptor, data, done, data.length - done, offset + done)
    } catch (error) {
      throw diskError(error, 'write', this.path)
    }
  }

  writeParts(offset: number, parts: readonly Uint8Array[]): Promise<void> {
    const inPool = async (): Promise<void> => {
      let done = 0
      let rest = parts
      while (rest.length > 0) {
        const count = await call<number>((settle) => fs.writev(this.descriptor, rest, offset + done, settle))
        done += count
        rest = skipBytes(rest, count)
      }
    }
    return this.run('write', inPool, (thread) => thread.call('write', this.descriptor, offset, Buffer.concat(parts)))
  }

  async sync(): Promise<void> {
    const { truncations } = this
    if (this.writesAreDurable && this.syncedTruncations === truncations && !this.isClosed) return
    await this.change(
      'sync',
      () => call((settle) => fs.fdatasync(this.descriptor, settle)),
      (thread, target) => thread.call('fdatasyncSync', target),
    )
    this.syncedTruncations = truncations
  }

  async truncate(size: number): Promise<void> {
    await this.run(
      'truncate',
      () => call((settle) => fs.ftruncate(this.descriptor, size, settle)),
      (thread) => thread.call('ftruncateSync', this.descriptor, size),
    )
    this.truncations++
  }

  async close(): Promise<void> {
    this.mustBeOpen('close')
    this.isClosed = true
    await Promise.allSettled(this.running)
    logFiles.delete(this)
    // Node wants a descriptor closed by the thread that opened it. So this stays in the pool, but nobody waits for a full one.
    const closed = call((settle) => fs.close(this.descriptor, settle)).catch((error: unknown) => error)
    const error = await runRepeatable(
      'commits',
      () => closed,
      () => Promise.resolve(undefined),
    )
    if (error !== undefined) throw diskError(error, 'close', this.path)
  }

  /** Makes `close` wait for a call that is still queued. */
  keepOpenUntil(ended: Promise<unknown>): void {
    this.running.add(ended)
  }

  private change(operation: string, inPool: () => Promise<void>, change: Change): Promise<void> {
    return this.run(
      operation,
      inPool,
      (thread) => change(thread, this.descriptor),
      this.isLog ? (thread, queued) => this.continueInCopy(thread, queued, change) : undefined,
    )
  }

  /**
   * Makes a change in a copy, which then replaces the file. Merely repeating it would be unsafe: the queued write would
   * later overwrite newer bytes, and a queued sync could swallow the error of another. Now they reach only a file without a name.
   */
  private async continueInCopy(thread: BlockingThread, queued: Promise<void>, change: Change): Promise<void> {
    const { descriptor: old, path } = this
    const copyPath = `${dirname(path)}/${copyPrefix}${basename(path)}`
    let copy: number | undefined
    try {
      const [named, open] = await Promise.all([
        thread.call<fs.Stats>('lstatSync', path),
        thread.call<fs.Stats>('fstatSync', old),
      ])
      if (named.ino !== open.ino || named.dev !== open.dev) throw new Error('another file has taken the name')
      await thread.call('copyFileSync', path, copyPath)
      copy = fs.openSync(copyPath, this.flags)
      await change(thread, copy)
      await thread.call('fsyncSync', copy)
      this.copyStats = await thread.call<fs.BigIntStats>('fstatSync', copy, { bigint: true })
      await thread.call('renameSync', copyPath, path).catch((error: unknown) => {
        // NFS can report a failure after it has renamed the file. Writes to the old one would then be lost.
        if (fs.lstatSync(path, { bigint: true }).ino !== this.copyStats?.ino) throw error
      })
    } catch {
      // Without room or descriptors for a copy, the queued call decides.
      if (copy !== undefined) fs.close(copy, noop)
      await thread.call('unlinkSync', copyPath).catch(noop)
      return queued
    }
    this.descriptor = copy
    void queued.catch(noop).then(() => fs.close(old, noop))
    await withDescriptors(() => thread.call('syncDirectory', dirname(path)))
  }

  private async run<T>(
    operation: string,
    inPool: PoolCall<T>['inPool'],
    inThread: PoolCall<T>['inThread'],
    takeOver?: PoolCall<T>['takeOver'],
  ): Promise<T> {
    this.mustBeOpen(operation)
    const workload = this.isLog ? 'commits' : workloadAt(this.path, 'files')
    const result = threadPool.run({ workload, inPool, inThread, takeOver })
    this.running.add(result)
    try {
      return await result
    } catch (error) {
      throw diskError(error, operation, this.path)
    } finally {
      this.running.delete(result)
    }
  }

  private mustBeOpen(operation: string): void {
    if (!this.isClosed) return
    throw diskError(Object.assign(new Error('the file is closed'), { code: 'EBADF' }), operation, this.path)
  }
}

/** The rest of the parts after the first `written` bytes. */
function skipBytes(parts: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let rest = written
  let at = 0
  for (; at < parts.length && rest >= (parts[at] as Uint8Array).length; at++) rest -= (parts[at] as Uint8Array).length
  const left = parts.slice(at)
  if (rest > 0) left[0] = (left[0] as Uint8Array).subarray(rest)
  return left
}
