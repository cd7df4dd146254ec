/**
 * Checks that this build accepts the identities, invites, tokens and devices that an encrypted cluster of a release has
 * issued.
 */
import { cpSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, expect, freePorts } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { Machine } from '../../e2e/trust/machine.ts'
import { isPrevious } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { compareReadings, compile, expectSameLines, start } from '../frozen.ts'
import { expectNoRepair } from '../stored.ts'

const members = ['n1', 'n2']

export async function trust(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('identities, invites and logins')
  const { released, current } = builds
  await compile(builds)
  // Identities and invites hold the addresses of the members, so all copies of the cluster use the same ports in turn.
  const ports = await freePorts(3)
  const addresses = ports.slice(0, members.length).map((port) => `127.0.0.1:${port}`)
  const issue = (build: Build, folder: string): Promise<string> =>
    start({ builds, name: 'trust/issue', addresses }, build, 'kill', folder)
  const use = (client: Build, servers: Build, folder: string, names = members): Promise<string> =>
    withServers({ build: servers, directory: folder, ports, names }, () =>
      start({ builds, name: 'trust/use', addresses: addresses.slice(0, names.length) }, client, 'read', folder),
    )
  const issued = join(directory, 'issued')
  await issue(released, issued)

  let before = ''
  const expectAsBefore = (found: string): void => expectSameLines('this build', found.split('\n'), before.split('\n'))
  await report.check('all credentials give the same rights, and used or revoked ones give none', () =>
    compareReadings(builds, 'trust/use', issued, async (build, copy) => {
      const printed = await use(build, build, copy)
      if (build === released) before = printed
      return printed
    }),
  )
  if (isPrevious(builds))
    await report.check("the same holds for the release's client at servers of this build", async () => {
      const copy = join(directory, 'mixed')
      cpSync(issued, copy, { recursive: true })
      expectAsBefore(await use(released, current, copy))
    })
  await report.check('the same holds after a backup is restored with the keys of a member', async () => {
    const copy = join(directory, 'restored')
    cpSync(issued, copy, { recursive: true })
    const [dataDir, old] = [join(copy, 'n1'), join(copy, 'old')]
    renameSync(dataDir, old)
    const place = `--name n1 --data-dir ${dataDir} --listen ${addresses[0]}`
    await new Machine(copy, 'owner', current.main).ok(`snapshot restore ${join(copy, 'backup')} ${place} --keys ${old}`)
    expectAsBefore(await use(current, current, copy, ['n1']))
  })
  await report.check('the programs do the same when this build issues the credentials', async () => {
    const own = join(directory, 'own')
    await issue(current, own)
    expectAsBefore(await use(current, current, own))
  })
  await withServers({ build: current, directory: issued, ports, names: members }, async (cluster) => {
    await report.check('the command line finds the stored logins, and redeems an invite', () =>
      typeCommands(current, cluster, issued),
    )
    await report.check('a machine joins with an unused invite, and all members have the same state', async () => {
      cluster.start('n3', { entry: ['--invite', `@${join(issued, 'n3.invite')}`] })
      await cluster.voter('n3', members)
      return cluster.hashesAgree([...members, 'n3'])
    })
  })
}

interface Servers {
  readonly build: Build
  /** Holds the data directories. */
  readonly directory: string
  readonly ports: readonly number[]
  readonly names: readonly string[]
}

/** Keeps servers running on existing data directories until `work` has ended. */
async function withServers<T>(
  { build, directory, ports, names }: Servers,
  work: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const cluster = await Cluster.make({
    directory,
    ports,
    founders: members,
    others: ['n3'],
    args: ['--tls', 'on'],
    entering: async () => ({ owner: await ownerOf(join(directory, 'n1')) }),
  })
  try {
    cluster.main = build.main
    for (const name of names) cluster.start(name, { entry: [] })
    for (const name of names) await cluster.server(name).wrote(/\bready\b/)
    await cluster.whole(names)
    expectNoRepair(cluster, names)
    return await work(cluster)
  } finally {
    await cluster.close()
  }
}

async function typeCommands({ main }: Build, cluster: Cluster, directory: string): Promise<void> {
  const at = (home: string): Machine => new Machine(directory, home, main)
  await at('admin').ok('trust invites')
  await at('billing').ok('put shop/mode open')
  await at('ada').ok('put app/mode blue')
  await at('ada').refused('PermissionDenied', 'put shop/mode closed')
  await at('eve').refused('CertificateRevoked', 'get app/mode')
  const authority = readFileSync(join(directory, 'authority'), 'utf8')
  await at('tom').ok(`put app/mode green --trust ${authority} --endpoints ${cluster.at('n2').address}`)
  await at('bob').ok(`login @${join(directory, 'bob.invite')}`)
  const mode = await at('bob').ok('get app/mode')
  expect(mode === 'green', `bob reads ${mode}`)
}
