/** What happens to lock waiters and holders when their client or node closes. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Sync } from '../../src/api/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from '../node/world.ts'
import { members } from '../support/protocol.ts'

describe.each(['client', 'node'])('a %s that closes', (kind) => {
  let world: World
  let nodes: Node[]
  let closing: Client | Node
  let other: Sync
  beforeEach(async () => {
    world = new World()
    nodes = await world.form(...members)
    other = (nodes[0] as Node).sync
    closing = kind === 'node' ? (nodes[1] as Node) : await world.connect(...members)
  })
  afterEach(async () => {
    await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    world.stop()
  })
  const waiters = async () => (await other.list()).map(({ waiting }) => waiting)

  test('leaves every queue, and keeps the locks that it holds', async () => {
    const acquireAll = (sync: Sync) => [
      sync.lock('x'),
      sync.leader('x'),
      sync.writeLock('x'),
      sync.semaphore('x', { permits: 1 }),
    ]
    await Promise.all(acquireAll(other))
    const { token } = await closing.sync.lock('held')
    const outcomes = Promise.allSettled(acquireAll(closing.sync))
    await world.pass(500)
    expect((await waiters()).filter((count) => count === 1)).toHaveLength(4)
    await closing.close()
    for (const outcome of await outcomes) {
      expect(outcome).toMatchObject({ reason: { code: 'LockLost', cause: { code: 'Closed' } } })
    }
    expect(await waiters()).toEqual([0, 0, 0, 0, 0])
    expect((await other.inspect('held')).holders).toMatchObject([{ token }])
  })

  test('completes the withdrawal of a waiter that was aborted just before', async () => {
    await other.lock('x')
    const controller = new AbortController()
    const outcome = closing.sync.lock('x', { signal: controller.signal }).catch((error: unknown) => error)
    await world.pass(500)
    controller.abort('enough')
    expect(await outcome).toBe('enough')
    await closing.close()
    expect(await waiters()).toEqual([0])
  })

  test('joins no queue with a session that opens during the close', async () => {
    await other.lock('x')
    const queued = closing.sync.lock('x')
    await world.pass(500)
    const outcomes = Promise.allSettled([queued, closing.sync.lock('x', { ttlMs: 20_000 })])
    await closing.close()
    expect((await outcomes)[1]).toMatchObject({ reason: { code: 'Closed' } })
    expect(await waiters()).toEqual([0])
  })

  test('is no longer counted at a double barrier that has not opened', async () => {
    const outcome = closing.sync.enter('x', { count: 2 }).catch((error: unknown) => error)
    await world.pass(500)
    await closing.close()
    expect(await outcome).toMatchObject({ code: 'LockLost' })
    expect(await other.list()).toEqual([])
  })

  test('does not wait long for a cluster that is down', async () => {
    await other.lock('x')
    const outcome = closing.sync.lock('x').catch((error: unknown) => error)
    await world.pass(500)
    await Promise.all(nodes.filter((node) => node !== closing).map((node) => node.close({ transfer: false })))
    const fromMs = world.time.monotonicMs()
    await closing.close()
    expect(world.time.monotonicMs() - fromMs).toBeLessThan(2_500)
    expect(await outcome).toMatchObject({ code: 'LockLost' })
  })
})
