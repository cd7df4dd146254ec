/** The place to which simulated replicas ship their continuous backup, and from which they fetch it. */
import { replaceFile } from '../../../base/index.ts'
import type { Files, Scheduler } from '../../../base/index.ts'
import { backupPlanOf, foundingArchiveOf } from '../../../src/node/backups/options.ts'
import type { BackupOptions } from '../../../src/node/index.ts'
import type { ReplicaPorts } from '../../../src/replica/index.ts'
import { pause } from '../../../src/waiting/index.ts'

export const continuousMs = 2_000
const usual = { dir: 'backups', continuousMs, ship: async () => undefined, fetch: () => Promise.resolve() }
// Virtual time would not wait for these imports.
await foundingArchiveOf(usual, await backupPlanOf(usual, 0), {} as ReplicaPorts, true)

export const listingFaults = ['is right', 'fails', 'fails without an error', 'is cut off'] as const

interface ListingFault {
  readonly kind: (typeof listingFaults)[number]
  /** 1 for the next listing. */
  inListings: number
  /** The share of the names that a listing has if it is cut off. */
  readonly share: number
}

export class Bucket {
  readonly stored: Map<string, Uint8Array> = new Map()
  isDown = false
  /** Uploads still succeed. */
  isUnreadable = false
  /** Only the records of foundings are taken. */
  refusesBackups = false
  /** Whether replicas that start from now on get the function `list`. The others see a listing only by fetching all files. */
  canList = false
  listingFault: ListingFault | undefined
  uploadMs = 0
  fetchMs = 100
  fetches = 0
  readonly fetched: string[] = []

  /** The names in the order in which a bucket lists them. */
  private listing(): string[] {
    const names = [...this.stored.keys()].toSorted()
    const fault = this.listingFault
    if (fault === undefined || --fault.inListings !== 0 || fault.kind === 'is right') return names
    if (fault.kind === 'fails') throw new Error('the listing has failed')
    return names.slice(0, fault.kind === 'is cut off' ? Math.floor(fault.share * names.length) : 0)
  }

  optionsFor(files: Files, scheduler: Scheduler): BackupOptions {
    return {
      ...usual,
      ...(this.canList && { list: async () => this.listing() }),
      ship: async (path, signal) => {
        const bytes = await files.readFile(path)
        if (this.uploadMs > 0) await pause(scheduler, this.uploadMs, signal)
        signal?.throwIfAborted()
        if (this.isDown || bytes === undefined) throw new Error('the bucket is down')
        if (this.refusesBackups && !path.includes('/founding-')) throw new Error('the bucket is full')
        this.stored.set(path.slice(usual.dir.length + 1), bytes.slice())
      },
      fetch: async (folder, signal, names) => {
        this.fetches++
        if (this.isDown || this.isUnreadable) throw new Error('the bucket is down')
        const wanted = new Set(names ?? this.listing())
        for (const [name, bytes] of new Map(this.stored)) {
          if (!wanted.has(name)) continue
          this.fetched.push(name)
          await replaceFile(files, folder, name, bytes)
        }
        await pause(scheduler, this.fetchMs, signal)
      },
    }
  }
}
