/** The checks of the scenario `exhaustion`. */
import { readFileSync } from 'node:fs'
import { isNitroError } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Filler } from './fillers.ts'
import type { SmallCluster } from './small-cluster.ts'

const writers = 4
const portionsMax = 20_000

/** Writes until a write is refused or `isEnough`. Resolves with the refusals; any other error fails the check. */
async function fill(servers: SmallCluster, filler: Filler, isEnough = (): boolean => false): Promise<NitroError[]> {
  const errors: unknown[] = []
  let portions = 0
  const write = async (): Promise<void> => {
    while (errors.length === 0 && portions < portionsMax && servers.dead.length === 0 && !isEnough()) {
      await filler.write(servers.client, portions++).catch((error: unknown) => errors.push(error))
    }
  }
  await Promise.all(Array.from({ length: writers }, write))
  expectAlive(servers)
  return errors.map((error) => {
    if (!isNitroError(error, 'NoSpace')) throw error
    return error
  })
}

function expectAlive({ cluster, dead }: SmallCluster): void {
  expect(dead.length === 0, () => `${dead.join(', ')} died:\n${cluster.tails(dead)}`)
}

async function fillUntilRefused(servers: SmallCluster, filler: Filler): Promise<string> {
  const refusals = await fill(servers, filler)
  expect(refusals.length > 0, 'no write was refused')
  for (const { details, message } of refusals) {
    expect(details['resource'] === filler.resource && message.includes(`short of ${filler.resource}`), message)
    await servers.cluster.server(String(details['member'])).wrote(new RegExp(`short of ${filler.resource}`))
  }
  const { bytes, historyBytes, keys } = await servers.client.admin.usage()
  return `${keys} keys, ${bytes >> 20} MiB, and ${historyBytes >> 20} MiB of history`
}

async function shortagesEnd(servers: SmallCluster): Promise<void> {
  const { client, cluster, names } = servers
  const hasEnded = async (): Promise<boolean> =>
    servers.dead.length > 0 || (await client.admin.usage()).shortages.length === 0
  await until('no member is short', hasEnded, { why: () => cluster.tails(names) })
  expectAlive(servers)
}

/** Deletes the data with its history, and waits until every member has room. */
async function clear(servers: SmallCluster, filler: Filler): Promise<void> {
  const { store } = servers.client
  await filler.remove(servers.client)
  const { revision } = await until('a write is taken', () => store.put('marker', 'v'))
  await store.compact(revision)
  await shortagesEnd(servers)
}

async function free(report: Report, servers: SmallCluster, filler: Filler): Promise<void> {
  const { client, cluster, names } = servers
  await report.check('deleting brings service back', async () => {
    await filler.remove(client)
    const write = (): Promise<boolean> => filler.write(client, portionsMax).then(() => true)
    await until('a write is taken', write, { everyMs: 500, why: () => cluster.tails(names) })
    await clear(servers, filler)
  })
  await report.check('no member has died, and all have the same state', () => {
    expectAlive(servers)
    return cluster.hashesAgree(names)
  })
}

export async function fillAndFree(report: Report, servers: SmallCluster, filler: Filler): Promise<void> {
  const name = `${filler.name} are refused for lack of ${filler.resource}`
  if (!(await report.check(name, () => fillUntilRefused(servers, filler))) && servers.dead.length > 0) return
  const containerMb = servers.layout.members[0]?.containerMb
  if (containerMb !== undefined) {
    await report.check("the process is below the container's limit", () => {
      const status = readFileSync(`/proc/${servers.cluster.server('n1').pid}/status`, 'latin1')
      const usedMb = Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1]) >> 10
      expect(usedMb > 0 && usedMb < containerMb, `it has ${usedMb} MiB`)
      return `${usedMb} of ${containerMb} MiB`
    })
  }
  await free(report, servers, filler)
}

/** Checks the work that must go on while the cluster refuses growth. */
export async function upkeep(report: Report, servers: SmallCluster, filler: Filler): Promise<void> {
  const { client, cluster, names } = servers
  await client.store.put('before', 'kept')
  const lease = await client.leases.grant({ ttlMs: 600_000 })
  const lock = await client.sync.lock('held', { ttlMs: 600_000 })
  if (!(await report.check('the cluster is filled', () => fillUntilRefused(servers, filler)))) return
  await report.check('reads, keep-alives and releases of locks go on', async () => {
    expect((await client.store.get('before'))?.text() === 'kept', 'the key is gone')
    await client.leases.keepAlive(lease.id)
    await lock.unlock()
    const { shortages } = await client.admin.usage()
    expect(
      shortages.some(({ blocksGrowth }) => blocksGrowth),
      'growth is not refused any more',
    )
  })
  await report.check('a backup is taken', async () => {
    let bytes = 0
    for await (const chunk of client.admin.snapshot()) bytes += chunk.length
    expect(bytes >= (await client.admin.usage()).bytes, `it has only ${bytes} bytes`)
  })
  await report.check('a member of the same size joins by a snapshot, and is removed', async () => {
    servers.startMember('joiner', { join: names })
    await cluster.voter('joiner', names)
    await client.admin.removeMember('joiner')
    await cluster.server('joiner').stop()
  })
  await report.check('a killed member starts again, and installs a snapshot over its state', async () => {
    const leader = await cluster.whole(names)
    const name = names.find((one) => one !== leader) as string
    await cluster.hashesAgree(names)
    await cluster.server(name).kill()
    const lastIndex = (await cluster.status(leader))?.lastIndex ?? 0
    // A refused write still moves the log on.
    const pass = (): Promise<unknown> => client.store.put('before', new Uint8Array(1_000_000)).catch(() => undefined)
    await until(
      'the log is compacted',
      () => pass().then(async () => ((await cluster.status(leader))?.firstIndex ?? 0) > lastIndex + 1),
      { everyMs: 0 },
    )
    servers.startMember(name)
    await cluster.server(name).wrote(/state replaced by a snapshot/)
    await cluster.whole(names)
  })
  await free(report, servers, filler)
}

/** `n1` has less room than the others, and leads at first. */
export async function oneSmallMember(report: Report, servers: SmallCluster, filler: Filler): Promise<void> {
  const { client, cluster, names } = servers
  if ((await cluster.whole(names)) !== 'n1') await client.admin.transferLeadership('n1')
  await report.check('the majority takes half as much again as fills the small member', async () => {
    let portionsLeft = 1
    const isEnough = (): boolean => (portionsLeft += cluster.server('n1').stderr.includes('is suspended') ? -2 : 1) <= 0
    const [refusal] = await fill(servers, filler, isEnough)
    expect(refusal === undefined, `${refusal?.message}`)
    return `${(await client.admin.usage()).bytes >> 20} MiB`
  })
  const isSuspended = async (): Promise<void> => {
    const says = async (): Promise<boolean> => {
      const status = await cluster.status('n1')
      return status?.ready === false && status.waiting.includes(filler.resource)
    }
    await until('n1 says why it is not ready', says, { why: () => cluster.tails(['n1']) })
    const expected = JSON.stringify([{ member: 'n1', resource: filler.resource, blocksGrowth: false }])
    await until('n1 is reported', async () => JSON.stringify((await client.admin.usage()).shortages) === expected)
  }
  await report.check('the small member is suspended, and says why', isSuspended)
  await report.check('it comes back by itself after deletes and a compaction', async () => {
    await clear(servers, filler)
    await cluster.whole(names)
    return cluster.hashesAgree(names)
  })
}
