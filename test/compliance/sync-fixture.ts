/** Shared fixture of the compliance suites for locks, elections and the other synchronization primitives. */
import { beforeEach } from 'vitest'
import type { Lock, OpenSession, Store, Sync } from '../../src/api/index.ts'
import { put } from '../../src/store/index.ts'

/** The implementation under test. `pass` advances time for all participants. */
export interface OpenSync {
  readonly sync: Sync
  readonly other: Sync
  readonly store: Store
  readonly session: OpenSession
  readonly revoke: (lease: number) => Promise<unknown>
  /** How much longer than requested a hold may last. Default: as the protocol of the test run has it. */
  readonly graceMs?: number
  pass(ms: number): Promise<void>
}

/** Returns an object that receives the promise's value or error once it settles. */
export function outcome<T>(promise: Promise<T>): { value?: T; error?: unknown } {
  const seen: { value?: T; error?: unknown } = {}
  promise.then(
    (value) => (seen.value = value),
    (error: unknown) => (seen.error = error),
  )
  return seen
}

/** Keeps names unique across all suites that run on the same cluster. */
let names = 0

/** Two interfaces of one cluster, opened anew for each test, and a name that no test has used. */
export class SyncFixture {
  opened!: OpenSync
  name = ''

  constructor(open: () => OpenSync) {
    beforeEach(() => {
      this.opened = open()
      this.name = `name ${names++}`
    })
  }

  /** Advances time until the lock has `count` waiters. */
  async waiting(count: number, of: string): Promise<void> {
    const { sync } = this.opened
    for (let i = 0; i < 100; i++) {
      if ((await sync.inspect(of)).waiters.length === count) return
      await this.opened.pass(20)
    }
    throw new Error(`never ${count} waited for ${of}`)
  }

  /** Whether a transaction guarded by the lock succeeds. */
  async isGuarded(lock: Pick<Lock, 'guard'>): Promise<boolean> {
    const { store } = this.opened
    return (await store.txn().if(lock.guard()).then(put('guarded', this.name)).commit()).succeeded
  }
}
