/** A cluster of real servers, each with a limited heap and a small file system of its own. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { Cluster, atExit, consensusArgs, root } from '../harness/index.ts'
import type { StartOptions } from '../harness/index.ts'

interface Limits {
  readonly heapMb: number
  readonly diskMb: number
  /** The limit that Node reports to the server. Nothing enforces it, since making a control group takes privileges. */
  readonly containerMb?: number
}

export interface Layout {
  readonly members: readonly Limits[]
  readonly consensus?: 'bft'
}

const namespaceArgs = ['--map-root-user', '--mount']

/** Runs the scenario again in a mount namespace of its own and exits with its code, unless this is that run. */
export async function enterMountNamespace(scenario: string): Promise<void> {
  if (process.env['E2E_OWN_MOUNTS'] !== undefined) return
  if (spawnSync('unshare', [...namespaceArgs, 'true']).status !== 0) {
    process.stdout.write('left out: small disks need Linux, "unshare" of util-linux, and user namespaces\n')
    process.exit(0)
  }
  const script = [...process.execArgv, join(root, 'test/e2e/main.ts'), scenario, ...process.argv.slice(2)]
  const env = { ...process.env, E2E_OWN_MOUNTS: '1' }
  const child = spawn('unshare', [...namespaceArgs, process.execPath, ...script], { stdio: 'inherit', env })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => child.kill(signal))
  const [code] = (await once(child, 'exit')) as [number | null]
  process.exit(code ?? 1)
}

export class SmallCluster {
  readonly layout: Layout
  readonly cluster: Cluster
  readonly names: readonly string[]
  client!: Client
  private readonly unmounts = new Map<string, () => void>()

  /** Starts the members `n1`, `n2` and so on. The place `joiner` is left free, with the limits of `n1`. */
  static async start(directory: string, layout: Layout): Promise<SmallCluster> {
    const founders = layout.members.map((_, at) => `n${at + 1}`)
    // Elections on a busy machine are not the subject here.
    const args = [...consensusArgs(layout.consensus ?? 'raft'), '--election-timeout-ms', '2000']
    const cluster = await Cluster.make({ directory, founders, others: ['joiner'], args })
    const servers = new SmallCluster(layout, cluster, founders)
    for (const name of founders) servers.startMember(name)
    await cluster.whole(layout.consensus === 'bft' ? ['n1'] : founders)
    servers.client = await cluster.client(founders, 60_000)
    return servers
  }

  private constructor(layout: Layout, cluster: Cluster, names: readonly string[]) {
    this.layout = layout
    this.cluster = cluster
    this.names = names
  }

  /** The founders whose process has ended. */
  get dead(): readonly string[] {
    return this.names.filter((name) => !this.cluster.server(name).running)
  }

  startMember(name: string, options: StartOptions = {}): void {
    const { heapMb, diskMb, containerMb } = this.layout.members[Math.max(0, this.names.indexOf(name))] as Limits
    const { dataDir } = this.cluster.at(name)
    if (!this.unmounts.has(name)) {
      mkdirSync(dataDir)
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMb}m,mode=700`, 'tmpfs', dataDir])
      this.unmounts.set(
        name,
        atExit(() => void spawnSync('umount', ['--lazy', dataDir])),
      )
    }
    const flags = [`--max-old-space-size=${heapMb}`]
    if (containerMb !== undefined)
      flags.push(`--import=data:text/javascript,process.constrainedMemory=()=>${containerMb << 20}`)
    this.cluster.start(name, { ...options, environment: { NODE_OPTIONS: flags.join(' ') } })
  }

  async close(): Promise<void> {
    await this.cluster.close()
    for (const unmount of this.unmounts.values()) unmount()
  }
}
