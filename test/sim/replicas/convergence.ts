/** What a service must reach after its faults. Each function returns what is still lacking, or undefined. */
import type { ObservedCluster } from './observed-cluster.ts'
import type { Pod } from './pod.ts'

export function unready(pods: readonly Pod[]): string | undefined {
  const pod = pods.find(({ isReady, node }) => !isReady || node?.status().ready !== true)
  return pod && `${pod.name} is not ready: ${pod.node?.status().waiting ?? 'it is down'}`
}

/** All replicas are ready members of one cluster, which knows their addresses, and whose votes they hold. */
export function unsettled(pods: readonly Pod[], target: number): string | undefined {
  const cluster = pods[0]?.cluster
  const waiting = unready(pods)
  if (waiting !== undefined || cluster === undefined) return waiting ?? 'there is no cluster'
  for (const { name, address, volume } of pods) {
    const member = cluster.members.find((one) => one.name === volume.identity?.name)
    if (member === undefined) return `${name} is no member of ${cluster.name}`
    if (member.address !== address) return `${name} is at ${address}, and the table says ${member.address}`
    if (volume.hasOldFiles) return `${name} still has its old files`
  }
  const { voters } = cluster
  const running = cluster.podsOf(voters).filter((pod) => pods.includes(pod)).length
  return voters.length === target && running === target ? undefined : `${running} of ${voters.length} voters run`
}

/** Every voter holds a share of the key of draws, if the cluster has drawn. */
export function undealt({ draws, voters }: ObservedCluster): string | undefined {
  if (draws.ceremony === undefined) return undefined
  const lacking = voters.find(({ id }) => draws.ceremony?.shared?.holders.includes(id) !== true)
  if (lacking !== undefined) return `${lacking.name} has no share of the key of draws`
  return draws.ceremony.round === null ? undefined : 'a dealing goes on'
}

/** The table has no other members than these replicas. */
export function unremoved(pods: readonly Pod[], { members }: ObservedCluster): string | undefined {
  const dead = members.find(({ name }) => !pods.some(({ volume }) => volume.identity?.name === name))
  return dead && `${dead.name} is gone, and still a member`
}

/** The voters cover as many zones as they can. */
export function unspread(pods: readonly Pod[], cluster: ObservedCluster): string | undefined {
  const zonesOf = (some: readonly Pod[]): number => new Set(some.map(({ zone }) => zone)).size
  const possible = Math.min(cluster.voters.length, zonesOf(pods.filter((pod) => pod.mayVote)))
  const covered = zonesOf(cluster.podsOf(cluster.voters))
  return covered < possible ? `the voters cover ${covered} of ${possible} zones` : undefined
}

export function unequal(pods: readonly Pod[]): string | undefined {
  const hashes = new Set(pods.map(({ node }) => node?.status().stateHash))
  return hashes.size > 1 ? `the replicas have ${hashes.size} different states` : undefined
}
