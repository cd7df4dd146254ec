/** Deploying services, on a real in-memory node. The test writes the keys that the planner and the runners would. */
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { utf8 } from '../../../base/index.ts'
import type { NodeStatus, Store } from '../../../src/api/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
import * as at from '../../../src/platform/runner/codec.ts'
import type { Progress, ServiceId } from '../../../src/platform/runner/codec.ts'
import * as deploying from '../../../src/platform/runner/deploy/index.ts'
import type { Change, UploadPorts, DeployResult } from '../../../src/platform/runner/deploy/index.ts'
import { deleteUnusedSources, piecesOf, upload } from '../../../src/platform/runner/deploy/upload.ts'
import type { SourceArchive } from '../../../src/platform/runner/deploy/upload.ts'
import { root } from '../../sources.ts'

let node: Node
let ports: UploadPorts
let count = 0

beforeAll(async () => {
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 } })
  await node.ready()
  ports = portsWith(() => 0)
})
afterAll(() => node.close())

/** Every wait returns immediately, and advances the clock by its duration. */
function portsWith(lateMs: () => number, store: Store = node.store): UploadPorts {
  let nowMs = 0
  const status = async (): Promise<NodeStatus> => ({ ...(await node.admin.status()), lateMs: lateMs() })
  const after = (ms: number, run: () => void) => {
    nowMs += ms
    queueMicrotask(run)
    return { cancel() {} }
  }
  return {
    client: { store, session: node.session, auth: node.auth, admin: { status } },
    clock: { monotonicMs: () => nowMs, wallMs: () => 5 },
    scheduler: { after, endOfTurn: queueMicrotask },
  }
}

async function fresh(): Promise<ServiceId> {
  const namespace = `team${++count}`
  await node.store.put(at.namespacesPrefix + namespace, '')
  return { namespace, name: 'shop' }
}

const code = (digit: number): SourceArchive => ({ bytes: utf8(`code number ${digit}`), hash: String(digit).repeat(64) })
const run = (service: ServiceId, digit: number, change: Change = {}, by = ports): Promise<DeployResult> =>
  deploying.deploy(
    by,
    service,
    { ...change, source: { folder: code(digit).hash } },
    { by: 'ada', packed: code(digit), pieceBytes: 5 },
  )
const update = (service: ServiceId, change: Change): Promise<DeployResult> =>
  deploying.deploy(ports, service, change, { by: 'ada' })
const numbers = async (service: ServiceId): Promise<number[]> => [
  ...(await deploying.readReleases(node.store, service)).keys(),
]
const answer = (deployed: DeployResult, progress: Partial<Progress>): Promise<unknown> =>
  node.store.put(
    at.progressKey(deployed),
    at.bytesOf({ revision: deployed.revision, state: 'done', good: 0, since: 0, ...progress }),
  )

async function sources({ namespace }: ServiceId): Promise<string> {
  const prefix = at.sourcesPrefix(namespace)
  const { entries } = await node.store.range({ prefix, keysOnly: true })
  return [...new Set(entries.map((entry) => entry.keyText()[prefix.length]))].join('')
}

test('a change that names a revision is refused once the desired state has another', async () => {
  const shop = await fresh()
  const { revision } = await run(shop, 1)
  await update(shop, { instances: 5, ifRevision: revision })
  await expect(update(shop, { restart: true, ifRevision: revision })).rejects.toMatchObject({ code: 'Conflict' })
  expect(await numbers(shop)).toEqual([1])
})

test('at a quota, an upload is refused with its size and deleted, and a service can still be stopped', async () => {
  const shop = await fresh()
  await run(shop, 1)
  const { bytes } = await node.admin.usage()
  const packed = { ...code(2), bytes: new Uint8Array(900_000) }
  try {
    await node.admin.configure({ quotaBytes: bytes + 200_000 })
    const deployed = deploying.deploy(ports, shop, { source: { folder: packed.hash } }, { by: 'ada', packed })
    await expect(deployed).rejects.toMatchObject({ code: 'NoSpace', details: { needed: 900_000 } })
    expect(await sources(shop)).toBe('1')
    await node.admin.configure({ quotaBytes: 1 })
    expect((await update(shop, { running: false })).wanted.running).toBe(false)
    await deploying.remove(ports, shop)
  } finally {
    await node.admin.configure({ quotaBytes: null })
  }
})

describe('releases', () => {
  test('are made by other code or variables, not by the same or by other numbers; the rest stays as it was', async () => {
    const shop = await fresh()
    await run(shop, 1, { kind: 'port', env: { A: '1', B: '2' }, instances: 2, health: '/up' })
    expect((await run(shop, 1)).isNewRelease).toBe(false)
    expect((await update(shop, { memoryMb: 64 })).isNewRelease).toBe(false)
    await update(shop, { env: { A: null, C: '3' } })
    expect((await run(shop, 2)).wanted).toMatchObject({ release: 3, instances: 2, memoryMb: 64 })
    const release = (await deploying.readReleases(node.store, shop)).get(3)
    expect(release).toEqual({
      kind: 'port',
      source: { folder: code(2).hash },
      env: { B: '2', C: '3' },
      health: '/up',
      by: 'ada',
      at: 5,
    })
  })

  test('are the last five and the good one, and sources go with the last release that names them', async () => {
    const shop = await fresh()
    await answer(await run(shop, 1), { good: 1 })
    await run({ ...shop, name: 'twin' }, 3)
    for (let digit = 2; digit <= 8; digit++) await run(shop, digit)
    expect([await numbers(shop), await sources(shop)]).toEqual([[1, 4, 5, 6, 7, 8], '1345678'])
    expect((await update(shop, { to: 4 })).wanted.release).toBe(4)
    await expect(update(shop, { to: 2 })).rejects.toThrow('release 2 of shop is not kept; there are 1, 4, 5, 6, 7, 8')
    await deploying.remove(ports, shop)
    expect([await numbers(shop), await sources(shop)]).toEqual([[], '3'])
    expect((await run(shop, 1)).wanted.release).toBe(9)
  })

  test('of several people at once get a number each', async () => {
    const shop = await fresh()
    const all = await Promise.all([1, 2, 3, 4].map((digit) => run(shop, digit)))
    expect(all.map(({ wanted }) => wanted.release).sort((a, b) => a - b)).toEqual([1, 2, 3, 4])
    expect(await sources(shop)).toBe('1234')
  })

  test.each<[Change, RegExp]>([
    [{ single: true, instances: 2 }, /one instance/],
    [{ domain: 'shop.example' }, /listens on PORT/],
    [{ kind: 'port', domain: 'taken.example' }, /other has the domain/],
    [{ kind: 'port', domain: 'LocalHost' }, /address of the gateway/],
    [{ kind: 'port', domain: '127.0.0.1' }, /address of the gateway/],
    [{ kind: 'port', env: { PORT: '80' } }, /PORT is set by the runner/],
    [{ health: 'up' }, /a path such as/],
    [{ env: { 'A B': '' } }, /no name of a variable/],
    [{ env: { NITROSTATE_APP_IDENTITY: '' } }, /set by the runner/],
    [{ env: { A: 'x'.repeat(70_000) } }, /more than 64 KiB/],
    [{ instances: 5_000 }, /more than 5000 instances/],
  ])('are refused before anything is uploaded: %#', async (change, why) => {
    const shop = await fresh()
    await run({ ...shop, name: 'other' }, 1, { kind: 'port', domain: 'taken.example' })
    await expect(run(shop, 2, change)).rejects.toThrow(why)
    expect(await sources(shop)).toBe('1')
  })
})

describe('an upload', () => {
  test('sends each next piece when the leader is on time, and gives up after a minute', async () => {
    const shop = await fresh()
    const lates = [80, 50, 49, 0]
    const sent: string[] = []
    const options = { pieceBytes: 5, sent: (bytes: number) => void sent.push(`${bytes} with ${lates.length} left`) }
    await (
      await upload(
        portsWith(() => lates.shift() ?? 0),
        shop.namespace,
        code(1),
        options,
      )
    ).close()
    expect(sent).toEqual(['5 with 4 left', '10 with 1 left', '13 with 0 left'])
    const pieces: Uint8Array[] = []
    for await (const piece of piecesOf(node.store, shop.namespace, code(1).hash)) pieces.push(piece)
    expect(Buffer.concat(pieces).toString()).toBe('code number 1')
    const late = portsWith(() => 50)
    await expect(run(shop, 2, {}, late)).rejects.toMatchObject({ code: 'Overloaded' })
    expect(late.clock.monotonicMs()).toBe(60_000)
    await run(shop, 3)
    expect(await sources(shop)).toBe('3')
  })

  test('keeps its pieces while others delete what no release names', async () => {
    const shop = await fresh()
    const claim = await upload(ports, shop.namespace, code(1))
    await deleteUnusedSources(node.store, shop.namespace)
    expect(await sources(shop)).toBe('1')
    await claim.close()
    await expect(claim.check()).rejects.toMatchObject({ code: 'LeaseLost' })
  })

  test('that ends between the reading and the deleting of others keeps its pieces, too', async () => {
    const shop = await fresh()
    await (await upload(ports, shop.namespace, code(1), { pieceBytes: 5 })).close()
    async function* entries(...args: Parameters<Store['entries']>) {
      yield* node.store.entries(...args)
      if (args[0]?.prefix === at.allReleasesPrefix(shop.namespace)) await run(shop, 1)
    }
    const slow = { range: node.store.range.bind(node.store), txn: () => node.store.txn(), entries }
    await deleteUnusedSources(slow as unknown as Store, shop.namespace)
    expect([await numbers(shop), await sources(shop)]).toEqual([[1], '1'])
  })
})

describe('waiting', () => {
  test('ends with the progress of the change, with that of no other, and at once without a runner', async () => {
    const shop = await fresh()
    const first = await run(shop, 1)
    await expect(deploying.waitForRollout(ports, first)).rejects.toThrow(/no runner is there/)
    await node.store.put(`${at.hostsPrefix}m1`, '{}')
    await answer(first, { good: 1 })
    const second = await run(shop, 2)
    const failure = { code: 'BuildFailed', message: 'no', lines: ['npm says no'] } as const
    const fail = async (): Promise<void> => void (await answer(second, { state: 'failed', good: 1, failure }))
    await expect(deploying.waitForRollout(ports, second, fail)).rejects.toMatchObject({
      code: 'BuildFailed',
      details: { lines: failure.lines },
    })
    const again = await run(shop, 2)
    expect(again.wanted.release).toBe(3)
    await update(shop, { instances: 2 })
    await expect(deploying.waitForRollout(ports, again)).rejects.toMatchObject({ code: 'Conflict' })
  })
})

test('a restored backup stands still until it is resumed', async () => {
  await node.store.put(at.runsInKey, 'another cluster')
  expect(await deploying.resumeAfterRestore(ports)).toBe(true)
  expect(await deploying.isPausedAfterRestore(ports)).toBe(false)
})

test('a namespace must be there for its services, and stays while it has some', async () => {
  const shop = { namespace: 'sales', name: 'shop' }
  await expect(run(shop, 1)).rejects.toThrow(/service namespace add sales/)
  await deploying.addNamespace(ports, 'sales')
  await run(shop, 1)
  await expect(deploying.removeNamespace(ports, 'sales')).rejects.toThrow(/services still run/)
  await deploying.remove(ports, shop)
  await deploying.removeNamespace(ports, 'sales')
  expect([await deploying.readNamespaces(ports), await node.auth.roleList()].flat().join()).not.toContain('sales')
})

test('a web page can hold all of this', async () => {
  const entryPoints = ['src/platform/runner/deploy/index.ts']
  const built = build({
    absWorkingDir: root,
    entryPoints,
    bundle: true,
    write: false,
    platform: 'browser',
    logLevel: 'silent',
  })
  await expect(built).resolves.toMatchObject({ errors: [] })
})

test('the release that a probation may bring back is kept beyond the last five', async () => {
  const service = await fresh()
  await run(service, 1)
  await answer(await run(service, 2), { good: 2, previous: { release: 1, single: false, memoryMb: 0 } })
  for (let digit = 3; digit <= 8; digit++) await run(service, digit)
  expect(await numbers(service)).toEqual([1, 2, 4, 5, 6, 7, 8])
})
