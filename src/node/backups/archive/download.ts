/** Copies the archive into a folder, with the operator's commands or functions. */
import { NitroError, fromLatin1, latin1, messageOf, replaceFile } from '../../../../base/index.ts'
import type { ArchiveRequest, ReplicaPorts } from '../../../replica/index.ts'
import { absolutePath, piecesOf } from '../../../disk/index.ts'
import { pause, unlessAborted } from '../../../waiting/index.ts'
import { runShellCommand } from '../command.ts'
import type { BackupName } from '../names.ts'
import type { BackupOptions } from '../options.ts'
import { Archive, invalid } from './archive.ts'
import type { StoredChain } from './archive.ts'
import { listingOf } from './listing.ts'
import type { Listing } from './listing.ts'
import { fetchLatest } from './selection.ts'
import type { RemoteArchive } from './selection.ts'

export type FetchPlan = BackupOptions & {
  readonly environment: string
  readonly intervalMs: number
  readonly timeoutMs: number
}

type DownloadRequest = Pick<ArchiveRequest, 'scratch' | 'signal'>

interface Downloaded {
  readonly listing: Listing
  /** The chains that were not fetched, on purpose. */
  readonly leftOut?: readonly StoredChain[]
}

const pageBytes = 64 << 10
const pageNames = 1_000

export class Download {
  readonly folder: string
  private readonly plan: FetchPlan
  private readonly ports: ReplicaPorts
  private readonly request: DownloadRequest

  constructor(plan: FetchPlan, ports: ReplicaPorts, request: DownloadRequest) {
    this.folder = `${request.scratch}/archive`
    this.plan = plan
    this.ports = ports
    this.request = request
  }

  /** Throws `Unavailable`, `Timeout`, `SnapshotInvalid`. */
  async run(onListed: (listing: Listing) => void): Promise<Downloaded> {
    const { folder } = this
    const { files, crypto } = this.ports
    await files.makeDirectory(folder)
    const pages = await this.list()
    const listing = refusingStrays(await listingOf(pages?.() ?? [await this.fetch()]))
    onListed(listing)
    if (pages === undefined || !listing.hasBackups) return { listing }
    const archive = await Archive.open({ folder, keyFile: this.plan.keyFile, files, crypto })
    const leftOut = await fetchLatest({ pages, fetch: (names) => this.fetchNamed(names) }, archive, this.ports.logger)
    return { listing, leftOut }
  }

  /** Keeps no files. Without `list` or `listCommand`, it must fetch all of them to learn their names. Throws as {@link run}. */
  async listOnly(onFile?: (file: BackupName) => void): Promise<Listing> {
    const { files } = this.ports
    try {
      await files.makeDirectory(this.folder)
      const pages = await this.list()
      return refusingStrays(await listingOf(pages?.() ?? [await this.fetch()], onFile))
    } finally {
      await files.remove(this.request.scratch)
    }
  }

  private async list(): Promise<RemoteArchive['pages'] | undefined> {
    const { list, listCommand } = this.plan
    if (list !== undefined) {
      const names = await this.inTime((signal) => unlessAborted(Promise.resolve(list(signal)), signal))
      if (!Array.isArray(names)) throw invalid('the function list must return an array of names')
      const { ports, request } = this
      return async function* () {
        for (let at = 0; at < names.length; at += pageNames) {
          // The replica must go on answering the others.
          await pause(ports.scheduler, 1, request.signal)
          request.signal.throwIfAborted()
          yield names.slice(at, at + pageNames)
        }
      }
    }
    if (listCommand === undefined) return undefined
    const path = `${this.request.scratch}/listed`
    const output = await this.command(`exec > "$1"; ${listCommand}`, path)
    // A pipeline succeeds even if its first command fails.
    if (output !== '') this.ports.logger.warn({ output }, 'the list command has succeeded, but has printed a message')
    return () => linesOf(piecesOf(this.ports.files, path, pageBytes))
  }

  private async fetchNamed(names: readonly string[]): Promise<void> {
    if (names.length === 0) return
    const arrived = new Set(await this.fetch(names))
    const missing = names.find((name) => !arrived.has(name))
    if (missing !== undefined) throw new NitroError('Unavailable', `${missing} is listed, but was not fetched`)
  }

  /** Returns the names in the folder. */
  private async fetch(names?: readonly string[]): Promise<readonly string[]> {
    const { folder } = this
    const { fetch, fetchCommand } = this.plan
    const { files } = this.ports
    const { scratch } = this.request
    if (fetch !== undefined)
      await this.inTime((signal) => unlessAborted(Promise.resolve(fetch(folder, signal, names)), signal))
    if (fetchCommand !== undefined) {
      if (names !== undefined) await replaceFile(files, scratch, 'wanted', fromLatin1(`${names.join('\n')}\n`))
      await this.command(fetchCommand, folder, names && [absolutePath(`${scratch}/wanted`)])
    }
    if (!(await files.list(scratch)).includes('archive')) throw invalid('the fetch has removed its folder')
    return files.list(folder)
  }

  /** Returns what the command has printed. */
  private command(command: string, path: string, more?: readonly string[]): Promise<string> {
    return this.inTime(async (signal) => {
      const { failure, output } = await runShellCommand(command, path, signal, more)
      if (failure !== undefined) throw new Error(`the command ended with ${failure}: ${output}`)
      return output
    })
  }

  private async inTime<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { timeoutMs } = this.plan
    const late = new AbortController()
    const timer = this.ports.scheduler.after(timeoutMs, () =>
      late.abort(new NitroError('Timeout', `fetching the archive has taken more than ${timeoutMs} ms`)),
    )
    const signal = AbortSignal.any([late.signal, this.request.signal])
    try {
      signal.throwIfAborted()
      const result = await work(signal)
      // A function may return early when it is aborted.
      signal.throwIfAborted()
      return result
    } catch (error) {
      signal.throwIfAborted()
      throw new NitroError('Unavailable', `the archive could not be fetched: ${messageOf(error)}`)
    } finally {
      timer.cancel()
    }
  }
}

/** Throws if there are unknown names, but none of a backup. */
function refusingStrays(listing: Listing): Listing {
  const { hasBackups, stray } = listing
  if (hasBackups || stray === undefined) return listing
  throw invalid(`the archive has ${stray}, but no backup: shipped files must be listed and fetched without folders`)
}

async function* linesOf(pieces: AsyncIterable<Uint8Array>): AsyncIterable<readonly string[]> {
  let rest = ''
  for await (const piece of pieces) {
    const lines = (rest + latin1(piece)).split(/\r?\n/)
    rest = lines.pop() ?? ''
    yield lines
  }
  yield [rest]
}
