/** Tells `nitrostate run --watch` when a file of its folder has been saved. */
import { type FSWatcher, watch } from 'node:fs'
import { join } from 'node:path'
import { NitroError } from '../../../base/index.ts'
import { listFolder } from '../../platform/runner/sources/index.ts'
import type { CliContext } from '../context.ts'

/** The debounce delay. Editors save a file in several steps. */
const debounceMs = 200

/** Watches the directories that are packed. A recursive watch would also go through all of `node_modules`. */
export class SaveWatcher {
  private readonly context: CliContext
  private readonly folder: string
  private readonly signal: AbortSignal
  private watchers: readonly FSWatcher[] = []
  private hasChanged = false
  private wake = (): void => {}

  constructor(context: CliContext, folder: string, signal: AbortSignal) {
    this.context = context
    this.folder = folder
    this.signal = signal
    signal.addEventListener('abort', () => this.wake())
  }

  /** Updates the watchers to cover the directories that exist now. */
  async rescan(): Promise<void> {
    const { root, entries } = await listFolder(this.folder)
    const before = this.watchers
    const changed = (): void => {
      this.hasChanged = true
      this.wake()
    }
    const paths = ['', ...entries.filter(({ type }) => type === 'directory').map(({ path }) => path)]
    this.watchers = paths.flatMap((path) => {
      try {
        return watch(join(root, path), changed).on('error', changed)
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException
        if (code === 'ENOENT') return []
        throw new NitroError('InvalidArgument', `cannot watch ${this.folder}: ${message}`, { cause: error })
      }
    })
    for (const watcher of before) watcher.close()
  }

  /** Resolves with true shortly after the next change, or with false when the signal aborts. */
  async next(): Promise<boolean> {
    if (!this.hasChanged && !this.signal.aborted) await new Promise<void>((resolve) => (this.wake = resolve))
    if (!this.signal.aborted)
      await new Promise<void>((resolve) => void this.context.scheduler.after(debounceMs, resolve))
    this.hasChanged = false
    return !this.signal.aborted
  }

  close(): void {
    for (const watcher of this.watchers) watcher.close()
  }
}
