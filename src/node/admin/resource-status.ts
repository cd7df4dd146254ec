/** Gathers the part of a node's status that shows trouble coming: the state's size, disk and memory. */
import type { Machine } from '../../../execution/index.ts'
import type { NodeStatus, SpaceStatus } from '../../api/index.ts'
import { memberByName } from '../../replica/index.ts'
import type { Group, Replica } from '../../replica/index.ts'

type ResourceStatus = Pick<NodeStatus, 'space' | 'disk' | 'memory'>

export function resourceStatus({ group, dataDirectory, ports }: Replica): ResourceStatus {
  const { freeBytes, totalBytes } = dataDirectory.space
  return {
    ...(group?.machine === undefined ? {} : { space: spaceStatus(group.machine, group) }),
    ...(totalBytes === Infinity ? {} : { disk: { freeBytes, totalBytes } }),
    ...(ports.memory === undefined ? {} : { memory: ports.memory.usage() }),
  }
}

function spaceStatus({ space, settings }: Machine, { configuration }: Group): SpaceStatus {
  const { quotaBytes, quotaKeys } = settings.values
  const { usage, reachedQuotas } = space
  const shortages = usage.shortages.map((one) => ({
    ...one,
    memberId: memberByName(configuration, one.member)?.id ?? 0,
  }))
  return { ...usage, quotaBytes, quotaKeys, reachedQuotas, shortages }
}
