/**
 * Detects which processes are still using a client's offline document folder. Each has its own directory in
 * `processes/`, with a file lock that is released when the process exits or is killed. A process that can take
 * another's lock knows that the owner has ended, and removes its directory.
 */
import type { Files, Kv, KvFactory, Random } from '../../../base/index.ts'
import { hex, isNitroError } from '../../../base/index.ts'
import { lockDirectory } from '../lock.ts'

/** The current process. File locks do not exclude within one process, so it must recognize its own holders by name. */
export interface ThisProcess {
  /** The prefix of this process's holder names, unique among all processes that ever used the folder. */
  readonly name: string
  has(holder: string): boolean
}

export interface ProcessLockPorts {
  readonly files: Files
  readonly kv: KvFactory
  readonly random: Random
  readonly process: ThisProcess
}

/** The holder name of a list that has been released. */
export const noHolder = 'left'
const attempts = 5

export class ProcessLocks {
  /** The name of this holder. */
  readonly own: string
  private readonly directory: string
  private readonly ports: ProcessLockPorts
  private readonly lock: Kv
  private readonly pending = new Map<string, Promise<boolean>>()

  private constructor(directory: string, ports: ProcessLockPorts, own: string, lock: Kv) {
    this.directory = directory
    this.ports = ports
    this.own = own
    this.lock = lock
  }

  static async enter(directory: string, ports: ProcessLockPorts): Promise<ProcessLocks> {
    const { files, kv, random, process } = ports
    await files.makeDirectory(directory)
    await Promise.all((await files.list(directory)).map((holder) => removeIfDead(directory, holder, ports)))
    for (let left = attempts; ; left--) {
      const own = `${process.name}-${hex(random.bytes(4))}`
      try {
        await files.makeDirectory(`${directory}/${own}`)
        return new ProcessLocks(directory, ports, own, await kv.open(`${directory}/${own}/lock`, { create: true }))
      } catch (error) {
        // Retry if another process's cleanup interfered with the new directory.
        if (left === 0 || !(isNitroError(error, 'DirectoryLocked') || isNitroError(error, 'StateDamaged'))) throw error
      }
    }
  }

  /** This holder's directory, which is used for temporary files. */
  get ownDirectory(): string {
    return `${this.directory}/${this.own}`
  }

  /** Whether the holder named in a list's file name has ended. */
  async hasEnded(holder: string): Promise<boolean> {
    if (holder === noHolder) return true
    if (holder === this.own) return false
    // A second concurrent probe from this process would find the lock taken, so callers share one probe.
    const pending = this.pending.get(holder) ?? this.probe(holder).finally(() => this.pending.delete(holder))
    this.pending.set(holder, pending)
    return pending
  }

  private async probe(holder: string): Promise<boolean> {
    const { files, kv, process } = this.ports
    const path = `${this.directory}/${holder}`
    for (let left = attempts; (await files.list(path)).length > 0; left--) {
      if (process.has(holder)) return false
      try {
        const lock = await lockDirectory(files, kv, path)
        // Another process that probes at the same time may create files there, and will remove them itself.
        await files.remove(path).catch(() => undefined)
        await lock.close()
        return true
      } catch (error) {
        if (isNitroError(error, 'DirectoryLocked')) return false
        if (left === 0) throw error
      }
    }
    return true
  }

  async leave(): Promise<void> {
    await this.ports.files.remove(this.ownDirectory)
    await this.lock.close()
  }
}

/**
 * Removes the directory of a killed process. A process that is still starting has no complete lock yet, and must be
 * left alone.
 */
async function removeIfDead(
  directory: string,
  holder: string,
  { files, kv, process }: ProcessLockPorts,
): Promise<void> {
  if (process.has(holder)) return
  try {
    const lock = await kv.open(`${directory}/${holder}/lock`, { create: false })
    await files.remove(`${directory}/${holder}`)
    await lock.close()
  } catch {
    // The process is alive, or another process is cleaning up after it.
  }
}
