/**
 * Whether replicas may found a cluster without data. Nothing that they can see tells a first start from a cluster that DNS hides, or
 * from an archive that has vanished. So the operator says it with `foundUntil`, which lapses by itself. ADR 0105 has the reasons.
 */
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import { minuteOf, suggestedTime } from '../ports/found-until.ts'
import type { Greeting } from './greeting.ts'

/**
 * The latest `foundUntil` of these replicas; 0 for none. One replica's is enough, because a rolling deploy that adds the option
 * replaces no further replica until the first is ready.
 */
export function foundUntilOf(replicas: readonly Greeting[]): number {
  return Math.max(0, ...replicas.map(({ foundUntilMs }) => foundUntilMs))
}

/** Why these replicas may not found an empty cluster, if they may not. Each founder asks its own clock, so one slow clock permits nothing. */
export function emptyFoundingRefusal(
  replicas: readonly Greeting[],
  options: DiscoveryOptions,
  wallMs: number,
): string | undefined {
  const { archive, dns, mustExist, onQuorumLoss } = options
  const needsPermission = archive === undefined ? dns !== undefined : mustExist !== false
  const untilMs = foundUntilOf(replicas)
  if (!needsPermission || onQuorumLoss === 'reset' || wallMs < untilMs) return undefined
  const finding = archive === undefined ? `no cluster is behind ${dns?.host}` : 'the archive has no backup'
  const lapse = untilMs === 0 ? 'is not set' : `has passed (${minuteOf(untilMs)})`
  const remedy =
    archive === undefined
      ? 'DNS or the network hides the cluster, and this replica joins it when it appears; if all its disks are lost, restore a backup'
      : 'the files of the archive have expired or its path is wrong; put them back, and they are restored'
  return `${finding}, and foundUntil ${lapse}. ${firstStartAdvice(wallMs)}. Otherwise do not: ${remedy}`
}

export function firstStartAdvice(wallMs: number): string {
  const time = suggestedTime(wallMs)
  return `If this is the first start, add foundUntil: '${time}' to openNode, or give a server --found-until ${time} or NITROSTATE_FOUND_UNTIL=${time}`
}
