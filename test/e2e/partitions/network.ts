/**
 * A real network for one scenario. The script runs in a network namespace of its own, which has a bridge and holds the
 * clients. Each member gets another namespace on that bridge. Namespaces have no names, so they end with their
 * processes, and the machine's own interfaces and firewall are never changed.
 */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readlinkSync } from 'node:fs'
import { promisify } from 'node:util'
import { atExit, expect } from '../harness/index.ts'

/** The host on which all clients run. */
export const clientHost = 'clients'

/** Traffic from each host of `from` to each host of `to` is lost. With `isRefused`, the sender gets a reset. */
export interface Block {
  readonly from: readonly string[]
  readonly to: readonly string[]
  readonly isRefused?: boolean
}

/** Names the namespace that the script was started in, once it has left it. */
const outerVariable = 'E2E_OUTER_NETWORK'
const unshare = process.getuid?.() === 0 ? ['--net'] : ['--net', '--map-root-user']
const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` }

const namespaceOf = (pid: number): string => readlinkSync(`/proc/${pid}/ns/net`)

export function isInOwnNamespace(): boolean {
  const outer = process.env[outerVariable]
  return outer !== undefined && outer !== namespaceOf(process.pid)
}

/** Why this machine cannot make such a network; undefined if it can. */
export function whyUnsupported(): string | undefined {
  const packages = { ip: 'iproute2', nft: 'nftables', unshare: 'util-linux', nsenter: 'util-linux' }
  for (const [program, name] of Object.entries(packages)) {
    if (spawnSync(program, ['-V'], { env }).error !== undefined)
      return `${program} is missing; on Linux, install ${name}`
  }
  const trial = 'ip link add hub type bridge && ip link add n1 type veth peer name n2 && nft add table inet t'
  const { status, stderr } = spawnSync('unshare', [...unshare, 'sh', '-c', trial], { env, encoding: 'utf8' })
  return status === 0 ? undefined : `this user cannot set up a network namespace; try as root (${stderr.trim()})`
}

/** Runs a script with this process's arguments in a new network namespace, and resolves with its exit code. */
export async function runInOwnNamespace(script: string): Promise<number> {
  const command = [process.execPath, ...process.execArgv, script, ...process.argv.slice(2)]
  const child = spawn('unshare', [...unshare, ...command], {
    stdio: 'inherit',
    env: { ...env, [outerVariable]: namespaceOf(process.pid) },
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => child.kill(signal))
  await once(child, 'exit')
  return child.exitCode ?? 1
}

export class Network {
  /** The IP address of each host. */
  readonly addresses: Record<string, string> = { [clientHost]: '192.0.2.100' }
  /** A process in the namespace of each host. */
  private readonly pids = new Map([[clientHost, process.pid]])

  static async make(members: readonly string[]): Promise<Network> {
    expect(isInOwnNamespace(), 'the script must run in a network namespace of its own')
    const network = new Network()
    await network.ip(clientHost, 'link add hub type bridge')
    await network.bringUp(clientHost, 'hub')
    for (const name of members) await network.add(name)
    return network
  }

  /** Adds hosts that are named by their addresses. */
  async addHosts(count: number): Promise<string[]> {
    const hosts = Array.from({ length: count }, (_, at) => `192.0.2.${this.pids.size + at}`)
    for (const host of hosts) await this.add(host)
    return hosts
  }

  private async add(name: string): Promise<void> {
    // This process keeps the namespace alive until its input closes. Its output says that the namespace exists.
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] })
    atExit(() => void holder.kill())
    await once(holder.stdout, 'data')
    this.addresses[name] = `192.0.2.${this.pids.size}`
    this.pids.set(name, holder.pid as number)
    await this.ip(clientHost, `link add ${name} type veth peer name eth0 netns ${holder.pid}`)
    await this.ip(clientHost, `link set ${name} master hub up`)
    await this.bringUp(name, 'eth0')
  }

  private async bringUp(host: string, device: string): Promise<void> {
    await this.ip(host, `address add ${this.addresses[host]}/24 dev ${device}`)
    for (const one of ['lo', device]) await this.ip(host, `link set ${one} up`)
  }

  /** The words that run a command on a host. */
  wrapper(host: string): [string, ...string[]] {
    return ['nsenter', '--net', '--target', String(this.pids.get(host))]
  }

  /** Replaces the blocks at these hosts. Packets are dropped where they arrive, so that the sender's kernel reports no error. */
  async set(blocks: readonly Block[], hosts = [...this.pids.keys()]): Promise<void> {
    const ruleOf = ({ from, isRefused = false }: Block): string => {
      const verdict = isRefused ? 'tcp flags & rst == 0 reject with tcp reset' : 'drop'
      return `ip saddr { ${from.map((host) => this.addresses[host]).join(', ')} } ${verdict};`
    }
    const table = 'table inet partition'
    const changes = hosts.map((host) => {
      const rules = blocks.filter(({ to }) => to.includes(host)).map(ruleOf)
      const chain = `chain arriving { type filter hook input priority 0; ${rules.join(' ')} }`
      return this.run(host, ['nft', `add ${table}; delete ${table}; ${table} { ${chain}; }`])
    })
    await Promise.all(changes)
  }

  private ip(host: string, command: string): Promise<void> {
    return this.run(host, ['ip', ...command.split(' ')])
  }

  private async run(host: string, command: readonly string[]): Promise<void> {
    const [program, ...words] = this.wrapper(host)
    await promisify(execFile)(program, [...words, ...command])
  }
}
