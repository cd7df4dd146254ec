/** All members come back at other addresses: in plain text, over TLS with a laptop and a service, and on BFT. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeOperatorKey } from '../../../src/identity/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, expect, nitrostate, until } from '../harness/index.ts'
import type { ClusterOptions, Report } from '../harness/index.ts'
import { RunnerFixture } from '../run/fixture.ts'
import { whoAmI } from '../run/sidecars.ts'
import { Machine } from '../trust/machine.ts'

const three = ['n1', 'n2', 'n3']
const four = [...three, 'n4']

/** Makes a cluster with new ports. Clusters of one `directory` share their data directories. */
type NewAddresses = (options: Omit<ClusterOptions, 'hasLiar'>) => Promise<Cluster>

export async function addresses(report: Report, directory: string, isShort: boolean): Promise<void> {
  const cases = isShort ? { plain, bft } : { plain, encrypted, bft }
  for (const [name, run] of Object.entries(cases)) {
    const clusters: Cluster[] = []
    const make: NewAddresses = async (options) => {
      clusters.push(await Cluster.make({ ...options, hasLiar: false }))
      return clusters.at(-1) as Cluster
    }
    mkdirSync(join(directory, name), { recursive: true })
    try {
      await run(report, join(directory, name), make, isShort)
    } finally {
      for (const cluster of clusters) await cluster.close()
    }
  }
}

const killAll = (cluster: Cluster): Promise<unknown> =>
  Promise.all(cluster.running.map((name) => cluster.server(name).kill()))

/** Waits until each of these members has the cluster's present addresses in its table, and is linked to all. */
async function recorded(cluster: Cluster, names: readonly string[]): Promise<void> {
  const isRight = async (name: string): Promise<boolean> => {
    const members = await cluster.members(name)
    return members.every((one) => one.connected && one.address === cluster.at(one.name).address)
  }
  for (const name of names)
    await until(`${name} has the new addresses`, () => isRight(name), { why: () => cluster.tails(names) })
}

async function write(cluster: Cluster, name: string, value: string): Promise<void> {
  await until(`${name} takes a write`, async () => (await cluster.only(name)).store.put('k', value))
}

async function expectValue(cluster: Cluster, name: string, value: string): Promise<void> {
  const entry = await until(`${name} answers`, async () => (await cluster.only(name)).store.get('k'))
  expect(entry.text() === value, `${name} has ${entry.text()}, not ${value}`)
}

async function plain(report: Report, directory: string, make: NewAddresses, isShort: boolean): Promise<void> {
  report.section('all addresses change')
  const before = await make({ directory, founders: three })
  const after = await make({ directory, founders: three, others: ['n4'] })
  await before.startWhole(three)
  await write(before, 'n1', 'old')
  await killAll(before)
  const copies = join(directory, 'copies')
  for (const name of three) cpSync(before.at(name).dataDir, join(copies, name), { recursive: true })

  await report.check('a majority serves by the new --peers, and the third member follows later', async () => {
    await after.startWhole(['n2', 'n3'])
    await expectValue(after, 'n2', 'old')
    await write(after, 'n2', 'new')
    after.start('n1', { entry: ['--peers', after.peers, '--advertise', after.at('n1').address] })
    await recorded(after, three)
  })
  if (isShort) return

  await report.check('a member joins, and all restart without --peers', async () => {
    after.start('n4', { join: ['n1'] })
    await after.voter('n4', three)
    await killAll(after)
    for (const name of four) after.start(name, { entry: [] })
    await after.whole(four)
  })

  await report.check('copies at the old addresses, and then at third ones, do not touch the cluster', async () => {
    const ports = before.endpoints().map((address) => Number(address.split(':')[1]))
    const pids = four.map((name) => after.server(name).pid).join()
    for (const place of [{ ports }, {}]) {
      const copy = await make({ directory: copies, founders: three, ...place })
      await copy.startWhole(three)
      await write(copy, 'n1', 'of the copy')
      await recorded(copy, three)
      await killAll(copy)
    }
    await recorded(after, four)
    await expectValue(after, 'n1', 'new')
    expect(after.running.map((name) => after.server(name).pid).join() === pids, 'a member has ended')
    return after.hashesAgree(four)
  })
}

async function encrypted(report: Report, directory: string, make: NewAddresses): Promise<void> {
  report.section('all addresses change, with TLS, invited members and services')
  const entering = async (): Promise<{ owner: Awaited<ReturnType<typeof ownerOf>> }> => ({
    owner: await ownerOf(join(directory, 'n1')),
  })
  const shared = { directory, args: ['--tls', 'on'], entering }
  const before = await make({ ...shared, founders: ['n1'], others: ['n2', 'n3'] })
  const after = await make({ ...shared, founders: three })
  const services = ['--services', '--services-listen', '127.0.0.1:0', '--dashboard-listen', 'off']
  const [owner, laptop] = [new Machine(directory, 'owner'), new Machine(directory, 'laptop')]
  const asOwner = `--data-dir ${before.at('n1').dataDir}`
  before.start('n1', { entry: services })
  const invite = await until('n1 makes invites', () => owner.invite(`invite --uses 2 ${asOwner}`))
  writeFileSync(join(directory, 'invite'), invite, { mode: 0o600 })
  for (const name of ['n2', 'n3']) before.start(name, { entry: ['--invite', `@${join(directory, 'invite')}`] })
  for (const name of ['n2', 'n3']) await before.voter(name, ['n1'])
  // It ends the service, which outlives its server, however this script exits.
  const fixture = new RunnerFixture(before, await before.only('n1'), directory)
  await laptop.ok(`login ${await owner.invite(`invite --user root ${asOwner}`)}`)
  await laptop.ok('put k old')
  await laptop.ok(['run', fixture.folder('who', whoAmI)])
  await killAll(before)

  await report.check('the members find each other, and --data-dir finds its member', async () => {
    after.start('n1', { entry: ['--peers', after.peers, ...services] })
    for (const name of ['n2', 'n3']) after.start(name)
    await recorded(after, three)
    expect((await owner.ok(`get k ${asOwner}`)) === 'old', 'the owner reads another value')
  })

  await report.check('the laptop is told to give --endpoints once, and needs none afterwards', async () => {
    const told = await laptop.refused('Unavailable', 'get k')
    expect(told.includes('give --endpoints once'), told)
    await laptop.ok(`put k new --endpoints ${after.at('n2').address}`)
    expect((await laptop.ok('get k')) === 'new', 'the laptop reads another value')
  })

  await report.check('runner and gateway come back, and a restarted service answers', async () => {
    await after.server('n1').wrote(/the runner is ready/)
    await after.server('n1').wrote(/"process":"gateway".*"msg":"listening"/)
    await laptop.ok('service update who --restart')
    await until('the service answers', () => laptop.ok('call who call'))
  })
  await killAll(after)
}

async function bft(report: Report, directory: string, make: NewAddresses, isShort: boolean): Promise<void> {
  report.section('all addresses change, on BFT')
  const keyFile = join(directory, 'operator.key')
  const args = ['--consensus', 'bft', '--operator', (await makeOperatorKey(keyFile)).publicKey]
  const before = await make({ directory, founders: four, args })
  const after = await make({ directory, founders: four, args })
  for (const name of four) before.start(name)
  await write(before, 'n1', 'old')
  await until('flag 12 is on', async () => (await before.status('n1'))?.active.includes('flag 12'))
  await killAll(before)

  await report.check('the cluster serves before the operator has signed anything', async () => {
    for (const name of four) after.start(name)
    await expectValue(after, 'n4', 'old')
    await write(after, 'n1', 'new')
  })
  if (isShort) return

  await report.check('the command of the log records the addresses, and all restart without --peers', async () => {
    const logged = await after.server('n1').wrote(/member update .* --operator-key/)
    const run = await nitrostate([...logged.split(' '), keyFile])
    expect(run.code === 0, `${logged}: ${run.err}`)
    await recorded(after, four)
    await killAll(after)
    for (const name of four) after.start(name, { entry: [] })
    await expectValue(after, 'n2', 'new')
  })
}
