/** The gray failures of the safety phase: disks and look-ups that hang, and links that deliver nothing but stay open. */
import type { Fault, FaultContext } from './fault.ts'
import { lengthMs } from './network.ts'

/** A real client's transport ends a connection whose pings have had no answer for this long. */
export const clientKeepaliveMs = 4_000

type Way = readonly [from: string, to: string]

/** The ways from the fault's node to some hosts, or the ways back, or both. */
function someWays({ random, name }: FaultContext, hosts: readonly string[]): Way[] {
  const others = hosts.filter((host) => host !== name)
  const out = others.map((host): Way => [name, host])
  const back = others.map((host): Way => [host, name])
  return random.pick([out, back, [...out, ...back]])
}

/** Drops all traffic between the fault's node and some hosts, in one direction or in both. */
export function blackhole(context: FaultContext, hosts: readonly string[]): void {
  for (const [from, to] of someWays(context, hosts)) context.cluster.network.block(from, to, 'blackhole')
}

/** Silences some or all existing links between the fault's node and some hosts. Returns whether it hit any. */
export function silence(context: FaultContext, hosts: readonly string[]): boolean {
  const { cluster, random } = context
  const share = random.pick([0.5, 1])
  const keepaliveMs = hosts.some((host) => cluster.clientNames.includes(host)) ? clientKeepaliveMs : undefined
  const counts = someWays(context, hosts).map(([from, to]) =>
    cluster.network.silence(from, to, () => random.chance(share), keepaliveMs),
  )
  return counts.some((count) => count > 0)
}

export const hungDisk: Fault = ({ cluster, random, name, after }) => {
  cluster.hangDisk(name, random.pick(['all', 'syncs']))
  after(2 * lengthMs(random), () => cluster.resumeDisk(name))
}

/** Links between members stay silent until the end of the phase, and then deliver what has waited in them. */
export const silentLinks: Fault = (context) => {
  const { cluster, random } = context
  return silence(context, random.pick([cluster.names, cluster.clientNames]))
}

/** A member works, but its clients don't hear it, or it doesn't hear them, or both. */
export const clientsOneWay: Fault = (context) => {
  const { cluster, random, name, after } = context
  blackhole(context, cluster.clientNames)
  after(lengthMs(random), () => cluster.heal(name, cluster.clientNames))
}

/** Look-ups of a member's name hang. Its links break, so that the others have to look it up. */
export const hungLookup: Fault = ({ cluster, random, name, after }) => {
  cluster.nameServer.hang(name)
  for (const host of cluster.hosts()) cluster.network.cut(name, host)
  after(lengthMs(random), () => cluster.nameServer.resume(name))
}
