/** Runs the members of a gossip mesh under virtual time, so that users can test their own mesh protocols. */
import { OptionRules, checkObject } from '../../../base/index.ts'
import type { BasicLogger } from '../../../base/index.ts'
import { MemoryNetwork } from '../../../net/index.ts'
import type { Mesh, MeshOptions } from '../../platform/mesh/index.ts'
import { VirtualProcess } from '../runtime/process.ts'
import { SeededRandom } from '../runtime/random.ts'
import { Trace } from '../runtime/trace.ts'
import { VirtualTime } from '../runtime/virtual-time.ts'

const meshRules = new OptionRules<{ seed: number }>({ seed: 'any' })

/** A mesh under virtual time, as {@link virtualMesh} returns it. */
export interface VirtualMesh {
  /** Delays and partitions, by the names of hosts. */
  readonly network: MemoryNetwork
  /** Starts a member, in place of any on that host. It joins through the first three hosts. Throws what `openMesh` throws. */
  open(host: string, options?: Pick<MeshOptions<BasicLogger>, 'protocols' | 'logger' | 'metrics'>): Promise<Mesh>
  /** Ends a member without a goodbye. */
  kill(host: string): void
  /** Lets so many virtual milliseconds pass. */
  run(ms: number): Promise<void>
}

/** An empty mesh. The same seed gives the same run. */
export function virtualMesh(options: { readonly seed?: number | string } = {}): VirtualMesh {
  meshRules.check(options, 'virtualMesh')
  const random = new SeededRandom(options.seed ?? 0)
  const time = new VirtualTime(random.split('time'), new Trace())
  const network = new MemoryNetwork({ ...new VirtualProcess('network', time).begin(), random })
  const hosts = new Map<string, VirtualProcess>()
  const kill = (host: string): void => {
    hosts.get(host)?.end()
    network.killHost(host)
  }
  return {
    network,
    kill,
    async open(host, given) {
      if (given) checkObject(given, 'the second argument of open()', '{ protocols }')
      const { openMesh } = await import('../../platform/mesh/index.ts')
      if (hosts.has(host)) kill(host)
      const member = new VirtualProcess(host, time)
      const join = [...hosts.set(host, member).keys()].slice(0, 3).map((one) => `${one}:1`)
      const { clock, scheduler } = member.begin()
      const ports = { clock, scheduler, random, transport: network.transport(host) }
      return openMesh({ name: 'virtual', label: host, listen: `${host}:1`, join, ports, ...given })
    },
    run: async (ms) => void (await time.run(time.nowMs + ms)),
  }
}
