/**
 * The faults that the simulator injects into devices that edit documents: they go offline, pause, restart from their
 * disks, or lose their disks.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import { deviceFaultKinds } from '../coverage-table/rows.ts'
import type { DeviceFaultKind } from '../coverage-table/rows.ts'
import { clientFaults } from './clients.ts'
import type { ClientFaultContext } from './clients.ts'
import { planWorkloadFaults } from './workload-faults.ts'
import type { PlannedFault } from './schedule.ts'

type DeviceFault = (context: ClientFaultContext) => boolean | void

/** Cuts the device off from all nodes, often for long, while it keeps editing. */
const asleep: DeviceFault = ({ cluster, client, random, after }) => {
  cluster.partition(client.name, cluster.names, random.chance(0.7) ? 'cut' : 'blackhole')
  after(random.between(50, random.pick([1_000, 5_000, 15_000])), () => cluster.heal(client.name, cluster.names))
}

const withoutDisk: DeviceFault = (context) => {
  const { client } = context
  if (client.disk === undefined || !client.running) return false
  const struck = clientFaults['client kill'](context)
  client.disk.wipe()
  return struck
}

export const deviceFaults: Readonly<Record<DeviceFaultKind, DeviceFault>> = {
  'device asleep': asleep,
  'device restart': clientFaults['client kill'],
  'device pause': clientFaults['client pause'],
  'device without its disk': withoutDisk,
}

/** Plans the faults of devices in a run. Their numbers continue after `before`. */
export function planDeviceFaults(cluster: Cluster, knobs: Knobs, before: number): PlannedFault[] {
  const { devices, deviceWeights: weights, devicePauseMs: pauseMs, documentMs: workMs } = knobs
  if (devices === 0) return []
  const faults = { kinds: deviceFaultKinds, weights, workMs, firstMs: 2 * pauseMs[0], pauseMs }
  return planWorkloadFaults(cluster.random.split('faults of devices'), knobs, faults, before)
}
