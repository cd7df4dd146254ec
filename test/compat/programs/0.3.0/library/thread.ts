/** A node in a worker thread, with durations in milliseconds and the new forms of ranges. */
import { openNode } from 'nitrostate'
import { print } from '../../0.2.0/engine/output.ts'
import { outcomeOf } from '../outcome.ts'
import type programs from './thread-programs.ts'

export async function thread(): Promise<void> {
  await using node = await openNode<typeof programs>({
    thread: true,
    programs: new URL('thread-programs.js', import.meta.url),
    initialSettings: { quotaKeys: 100 },
    timeoutMs: 60_000,
  })
  const { admin, store, sync } = node
  print('a call in the thread', await node.programs.numbers.double(21))
  print(
    'methods',
    (await admin.status()).methods?.map(({ program, method, calls }) => [program, method, calls]),
  )
  print('the first quota', (await admin.settings()).quotaKeys)
  await store.put('a', 'one', { ttlMs: 600_000 })
  await store.update('ab', () => 'two', { ttlMs: 600_000 })
  print(
    'leased',
    (await store.range({ prefix: 'a' })).entries.map(({ lease }) => lease !== 0),
  )
  print(
    'the range of one key',
    (await store.range({ key: 'a' })).entries.map((entry) => entry.keyText()),
  )
  print('deleted', (await store.deleteRange({ prefix: 'a' }, { atomic: false })).deleted)
  const lock = await sync.lock('door', { ttlMs: 60_000, maxHoldMs: 600_000 })
  print('a second lock', await outcomeOf(sync.lock('door', { waitMs: 10 })))
  await lock.unlock()
}
