/** The base knobs and fault weights from which the simulator's climates (presets of knobs) are built. */
import type { Knobs } from '../../simulator/knobs.ts'
import { faultKinds } from '../../simulator/coverage-table/rows.ts'
import type { FaultKind } from '../../simulator/coverage-table/rows.ts'

export function only(kinds: Partial<Record<FaultKind, number>>): Record<FaultKind, number> {
  return Object.fromEntries(faultKinds.map((kind) => [kind, kinds[kind] ?? 0])) as Record<FaultKind, number>
}

/** A short run with frequent faults. The other knobs come from the seed. */
export const dense: Partial<Knobs> = {
  syncClients: 0,
  instances: 0,
  streamApps: 0,
  devices: 0,
  partBytes: 0,
  runners: 0,
  drawers: 0,
  moduleCallers: 0,
  deployedReplicas: 0,
  access: false,
  nodes: 3,
  faultsMs: 12_000,
  everyMs: 250,
  leasedRate: 0,
  pauseMs: [200, 1_500],
  lastingFaults: [],
  blackoutAtEnd: false,
  scrubIntervalMs: 0,
  tls: 'off',
}
export const steady: Partial<Knobs> = { ...dense, damage: 'none', reconfigure: false }
