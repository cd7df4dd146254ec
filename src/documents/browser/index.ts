/**
 * Opens the IndexedDB storage in which a browser keeps documents for offline use. Web pages load this module when they
 * first use `storage`.
 */
import { NitroError, hex, systemClock, systemRandom, systemScheduler } from '../../../base/index.ts'
import type { Random, Scheduler } from '../../../base/index.ts'
import type { DocumentStorage } from '../offline/storage.ts'
import { DatabaseStorage, stores } from './database.ts'
import { databaseError, open } from './indexed-db.ts'
import type { IndexedDatabases } from './indexed-db.ts'
import { isPersistent } from './persistence.ts'
import type { StorageManager } from './persistence.ts'
import { tabConnection } from './tab-connection.ts'
import { answeringTabs, lockedTabs } from './tabs.ts'
import type { Channel, Locks } from './tabs.ts'

export { keyOfDevice, loadEnrolment, saveEnrolment } from './device-key.ts'

/** The browser globals that the storage needs. */
export interface DatabaseGlobals {
  readonly indexedDB?: IndexedDatabases | undefined
  readonly navigator?: { readonly locks?: Locks | undefined; readonly storage?: StorageManager | undefined } | undefined
  readonly BroadcastChannel?: new (name: string) => Channel
}

export interface DatabasePorts {
  readonly random: Random
  readonly scheduler: Scheduler
}

/**
 * Opens a device's document database, creating it if needed. Throws `DirectoryUnusable` if the browser denies this page
 * storage or the database belongs to something else, `DiskFull`, `DiskFailed`.
 */
export async function openDatabase(
  name: string,
  globals: DatabaseGlobals = globalThis,
  { random, scheduler }: DatabasePorts = { random: systemRandom, scheduler: systemScheduler },
): Promise<DocumentStorage> {
  const databases = databasesOf(globals, name)
  const database = await open(databases, name, stores, scheduler)
  const own = hex(random.bytes(8))
  try {
    const { navigator, BroadcastChannel: Channel } = globals
    const locks = navigator?.locks
    const tabs =
      locks === undefined
        ? Channel && answeringTabs(new Channel(`nitrostate ${name}`), own, scheduler)
        : await lockedTabs(locks, name, own)
    if (tabs === undefined) throw new NitroError('DirectoryUnusable', 'this browser is too old to keep documents')
    const line =
      Channel &&
      tabConnection({
        own,
        tabs,
        clock: systemClock,
        scheduler,
        channel: () => new Channel(`nitrostate-rooms ${name}`),
      })
    return new DatabaseStorage(name, database, own, tabs, {
      line,
      isPersistent: (mayAsk) => isPersistent(navigator?.storage, mayAsk),
    })
  } catch (error) {
    database.close()
    throw databaseError(error, name)
  }
}

function databasesOf(globals: DatabaseGlobals, name: string): IndexedDatabases {
  let cause: unknown
  try {
    if (globals.indexedDB !== undefined && globals.indexedDB !== null) return globals.indexedDB
  } catch (error) {
    // In a sandboxed frame, even reading the property can throw.
    cause = error
  }
  const message = `this browser keeps no database ${name} for this page, as in some private windows and frames`
  throw new NitroError('DirectoryUnusable', message, { cause })
}
