/** Starts the clusters and gateways that the dashboard tests use, on free ports of 127.0.0.1. */
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, freePorts, freePortsInRow, until } from '../harness/index.ts'
import { Daemon } from '../run/daemon.ts'
import { RunnerFixture } from '../run/fixture.ts'

export interface Site {
  /** The dashboard's URL: `http://127.0.0.1:PORT`. */
  readonly url: string
  /** The URL of the gateway's port for calls. */
  readonly servicesUrl: string
  /** Can kill servers only in a site from `Fixture.servers`, where it has started them itself. */
  readonly cluster: Cluster
  /** A client with all permissions. */
  readonly client: Client
  /** Runs the CLI with all permissions (`commands.ok('put a b')`), writes folders of code, and starts runners. */
  readonly commands: RunnerFixture
  close(): Promise<void>
}

const names = ['n1', 'n2', 'n3']

export async function startDev(directory: string): Promise<Site> {
  const ports = await freePortsInRow(names.length)
  const cluster = await Cluster.make({ directory, founders: names, ports })
  const [services = 0, dashboard = 0] = await freePorts(2)
  const dev = daemon(
    directory,
    `dev --port ${ports[0]} --data-dir data --services-port ${services} --dashboard-port ${dashboard}`,
  )
  await dev.wrote(/readyz/, 120_000)
  return siteOf(await commandsOn(cluster, directory), { services, dashboard }, dev)
}

export async function startSecure(directory: string, flags = ''): Promise<Site> {
  const dataDir = join(directory, 'n1')
  const entering = async (): Promise<{ owner: Awaited<ReturnType<typeof ownerOf>> }> => ({
    owner: await ownerOf(dataDir),
  })
  const cluster = await Cluster.make({ directory, founders: ['n1'], entering })
  const [services = 0, dashboard = 0] = await freePorts(2)
  const listen = `--listen ${cluster.at('n1').address} --services-listen 127.0.0.1:${services} --dashboard-listen 127.0.0.1:${dashboard}`
  const server = daemon(
    directory,
    `server --name n1 --data-dir n1 --tls on --exit-with-parent --services ${listen} ${flags}`.trim(),
  )
  await server.wrote(/the runner is ready/)
  const commands = await commandsOn(cluster, directory)
  await commands.ok(['login', (await commands.client.trust.invite({ user: 'root' })).invite])
  return siteOf(commands, { services, dashboard }, server)
}

export async function startServers(directory: string, gatewayArgs: readonly string[]): Promise<Site> {
  const cluster = await Cluster.make({ directory, founders: names })
  await cluster.startWhole(names)
  const commands = await commandsOn(cluster, directory)
  return gatewayOn(commands, gatewayArgs)
}

/**
 * Starts another gateway for a cluster without authentication, with `args` such as `['--dashboard-read-only']`. It
 * stops when `commands` is closed.
 */
export async function gatewayOn(commands: RunnerFixture, args: readonly string[]): Promise<Site> {
  const [services = 0, dashboard = 0] = await freePorts(2)
  const line = `gateway http --listen 127.0.0.1:${services} --dashboard-listen 127.0.0.1:${dashboard} --exit-with-parent`
  return siteOf(commands, { services, dashboard }, commands.start('gateway', [...line.split(' '), ...args]))
}

const commandsOn = async (cluster: Cluster, directory: string): Promise<RunnerFixture> =>
  new RunnerFixture(cluster, await cluster.client(), directory)

function daemon(directory: string, line: string): Daemon {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:NITROSTATE_|NODE_OPTIONS$)/.test(name))
  const environment = { ...Object.fromEntries(inherited), XDG_CONFIG_HOME: join(directory, 'config') }
  return new Daemon({ args: line.split(' '), environment, cwd: directory, logPath: join(directory, 'site.log') })
}

async function siteOf(
  commands: RunnerFixture,
  ports: Readonly<Record<'services' | 'dashboard', number>>,
  serving: Daemon,
): Promise<Site> {
  const { cluster, client } = commands
  const url = `http://127.0.0.1:${ports.dashboard}`
  await until(`${url} answers`, async () => (await fetch(`${url}/settings.json`)).ok, {
    timeoutMs: 60_000,
    why: () => serving.tail(),
  })
  return {
    url,
    servicesUrl: `http://127.0.0.1:${ports.services}`,
    cluster,
    client,
    commands,
    async close() {
      await serving.stop()
      // Cleaning up in the cluster fails without a majority, which does no harm.
      await client.close()
      await commands.close().catch(() => undefined)
      await cluster.close()
    },
  }
}
