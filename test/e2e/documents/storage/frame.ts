/**
 * A frame that stands in for a browser tab in the tests of IndexedDB storage. Removing the frame releases everything
 * that it holds.
 */
import { openDatabase } from '../../../../src/documents/browser/index.ts'
import type { DatabaseGlobals } from '../../../../src/documents/browser/index.ts'

Object.assign(globalThis, {
  openDatabase: (name: string, hasLocks: boolean) => {
    const { indexedDB, BroadcastChannel } = globalThis as unknown as Required<DatabaseGlobals>
    return hasLocks ? openDatabase(name) : openDatabase(name, { indexedDB, BroadcastChannel })
  },
})
