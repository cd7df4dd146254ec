/** A tab, as a frame of the test's page: what it holds ends with it. */
import { openDatabase } from '../../../../src/documents/database/index.ts'
import type { DatabaseGlobals } from '../../../../src/documents/database/index.ts'

Object.assign(globalThis, {
  openDatabase: (name: string, hasLocks: boolean) => {
    const { indexedDB, BroadcastChannel } = globalThis as unknown as Required<DatabaseGlobals>
    return hasLocks ? openDatabase(name) : openDatabase(name, { indexedDB, BroadcastChannel })
  },
})
