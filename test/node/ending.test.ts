/** The errors that callers get when a node stops by itself while their requests are pending. */
import { expect, test } from 'vitest'
import { isNitroError, silentLogger, silentMetrics } from '../../base/index.ts'
import type { LogFields } from '../../base/index.ts'
import type { Node } from '../../src/node/index.ts'
import { callOnce } from '../../src/replica/members/calls.ts'
import { MemoryFiles, nodeCrypto } from '../../src/disk/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { World } from './world.ts'

/** The ports of a process that is not a member. */
function outside(world: World, seed: number): Parameters<typeof callOnce>[0]['ports'] {
  const { time } = world
  return {
    clock: time,
    scheduler: time,
    random: seededRandom(seed),
    crypto: nodeCrypto,
    logger: silentLogger,
    metrics: silentMetrics,
    transport: world.network.transport('d'),
  } as unknown as Parameters<typeof callOnce>[0]['ports']
}

test('the end of a node is not taken for the own end of who asked it', async () => {
  const world = new World()
  const nodes = await world.form('a', 'b', 'c')
  await nodes[1]?.close({ transfer: false })
  // The node restarts without its data directory and must stop. Its callers in the meantime are other processes.
  world.disks.set('b', new MemoryFiles())
  const lost: Node = await world.open('b', { join: ['a:1', 'c:1'] })
  const ports = outside(world, 7)
  // A call begins every millisecond, so with this delay some are always between their handshake and their answer.
  world.network.delay('d', 'b', 5)
  const heard = new Map<string, boolean>()
  let ended = false
  const stopped = lost.stopped.then((reason) => {
    ended = true
    return reason
  })
  const calls: Promise<unknown>[] = []
  while (!ended) {
    calls.push(
      callOnce({ ports, startId: new Uint8Array(16), address: 'b:1', timeoutMs: 1_000 }, 'join', {}).catch(
        (error: unknown) => {
          if (isNitroError(error)) heard.set(error.code, error.retryable)
        },
      ),
    )
    await world.pass(1)
  }
  expect(await stopped).toMatchObject({ code: 'IdentityLost' })
  await Promise.all(calls)
  expect(heard.has('IdentityLost')).toBe(false)
  expect(heard.get('Closed')).toBe(true)
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  world.stop()
})

test('a call whose node stops before it answers may have been executed', async () => {
  const world = new World()
  const [a, ...others] = await world.form('a', 'b', 'c')
  await Promise.all(others.map((node) => node.close({ transfer: false })))
  await world.pass(3_000)
  const target = { ports: outside(world, 1), startId: new Uint8Array(16), address: 'a:1', timeoutMs: 5_000 }
  const answer = callOnce(target, 'newDrawKey', {}).catch((error: unknown) => error)
  await world.pass(100)
  await a!.close({ transfer: false })
  expect(await answer).toMatchObject({ code: 'Closed', executed: 'maybe' })
  world.stop()
})

test('a leader that is asked to take itself out answers before it ends', async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const world = new World()
    const nodes = await world.form('a', 'b', 'c')
    const leader = nodes.find((node) => node.status().role === 'leader') as Node
    const { name, address } = leader.status()
    const ports = outside(world, seed)
    const told: string[] = []
    void leader.stopped.then((reason) => told.push(`ended: ${reason?.code}`))
    const answer = callOnce({ ports, startId: new Uint8Array(16), address, timeoutMs: 5_000 }, 'removeMember', { name })
    answer.then(
      () => told.push('answered'),
      (error: unknown) => told.push(String(error)),
    )
    for (let i = 0; i < 200 && told.length < 2; i++) await world.pass(10)
    expect(told).toEqual(['answered', 'ended: Removed'])
    await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    world.stop()
  }
})

test('a defect ends a node as what it is, with its stack, and its directory serves on', async () => {
  const world = new World()
  const logged: LogFields[] = []
  const logger = { ...silentLogger, error: (fields: LogFields) => void logged.push(fields), child: () => logger }
  const disk = world.disk('a')
  const open = disk.open.bind(disk)
  let broken = false
  disk.open = async (path, options) => {
    const file = await open(path, options)
    const write = file.write.bind(file)
    file.write = (offset, data) => (broken ? (undefined as unknown as typeof file) : { write }).write(offset, data)
    return file
  }
  const node = await world.open('a', { logger })
  await node.store.put('k', 'before')
  broken = true
  await expect(node.store.put('k', 'never')).rejects.toMatchObject({ executed: 'maybe' })
  const reason = await node.stopped
  expect(reason).toMatchObject({ code: 'Internal', cause: expect.any(TypeError) })
  expect(logged).toContainEqual(
    expect.objectContaining({ code: 'Internal', stack: expect.stringMatching(/^TypeError: [^]*ending\.test\.ts/) }),
  )
  broken = false
  const again = await world.open('a')
  expect((await again.store.get('k'))?.text()).toBe('before')
  await again.close()
  world.stop()
})
