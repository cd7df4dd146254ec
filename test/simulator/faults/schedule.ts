/**
 * Plans and injects the faults of a simulation. The whole schedule is generated before the first fault, and each fault
 * has a random source of its own. So a fault can be left out without changing the others, which is how a failing
 * schedule is minimized.
 */
import { present } from '../../../base/index.ts'
import { AppProcess } from '../../../src/testing/cluster/app-process.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { DrawFaultKind } from '../coverage-table/draw-rows.ts'
import type { LastingFaultKind } from '../coverage-table/gray-rows.ts'
import type {
  AppFaultKind,
  ClientFaultKind,
  DeviceFaultKind,
  FaultKind,
  RunnerFaultKind,
  TrustFaultKind,
} from '../coverage-table/rows.ts'
import { faultKinds } from '../coverage-table/rows.ts'
import { appFaults } from './apps.ts'
import type { DamageBudget } from './damage-budget.ts'
import { clientFaults } from './clients.ts'
import { deviceFaults } from './devices.ts'
import { drawFaults } from './draws.ts'
import type { FaultContext } from './fault.ts'
import { lastingFaults } from './lasting.ts'
import { runnerFaults } from './runners.ts'
import type { SettingsClient } from './settings-client.ts'
import { standardFaults } from './standard.ts'
import { trustFaults } from './trust.ts'
import { Intruder } from './intruder.ts'
import { itemAt } from '../weights.ts'

const ofMembers = { ...standardFaults, ...drawFaults }

export interface PlannedFault {
  readonly number: number
  /** When the fault happens, counted from the beginning of the fault phase. */
  readonly atMs: number
  readonly kind:
    | FaultKind
    | ClientFaultKind
    | TrustFaultKind
    | AppFaultKind
    | DeviceFaultKind
    | RunnerFaultKind
    | DrawFaultKind
  /** Whether the fault hits the leader of that moment, if there is one. */
  readonly atLeader: boolean
  /** Otherwise, the position of the hit node in the list of nodes, as a fraction. */
  readonly lot: number
}

export function planFaults(cluster: Cluster, knobs: Knobs): PlannedFault[] {
  const random = cluster.random.split('faults')
  const total = faultKinds.reduce((sum, kind) => sum + knobs.weights[kind], 0)
  const out: PlannedFault[] = []
  let atMs = random.between(0, knobs.pauseMs[0])
  while (atMs < knobs.faultsMs && total > 0) {
    const at = random.between(0, total)
    const kind = itemAt(faultKinds, at, (one) => knobs.weights[one]) ?? 'crash'
    const atLeader = random.chance(knobs.aimAtLeader)
    out.push({ number: out.length + 1, atMs, kind, atLeader, lot: random.between(0, 1) })
    atMs += random.between(...knobs.pauseMs)
  }
  return out
}

/** Injects the planned faults, from {@link begin} until {@link end}. */
export class FaultInjector {
  private readonly cluster: Cluster
  private readonly damageBudget: DamageBudget
  private readonly settings: SettingsClient
  private readonly process: VirtualProcess
  private intruder: Intruder | undefined

  constructor(cluster: Cluster, damageBudget: DamageBudget, settings: SettingsClient) {
    this.settings = settings
    this.cluster = cluster
    this.damageBudget = damageBudget
    this.process = new VirtualProcess('faults', cluster.time)
  }

  begin(planned: readonly PlannedFault[]): void {
    const { scheduler } = this.process.begin()
    const after = (delayMs: number, run: () => void): void => void scheduler.after(delayMs, run)
    for (const fault of planned) after(fault.atMs, () => this.inject(fault, after))
  }

  /** Injects the one fault of the gray phase, which lasts until {@link end}. */
  beginLasting(kind: LastingFaultKind, name: string): void {
    const { cluster, damageBudget, settings } = this
    const { scheduler } = this.process.begin()
    const after = (delayMs: number, run: () => void): void => void scheduler.after(delayMs, run)
    const random = cluster.random.split('lasting fault')
    lastingFaults[kind].inject({ cluster, damageBudget, settings, random, name, after })
    cluster.note(name, `lasting fault: ${kind}`)
    cluster.coverage.hit(`gray phase: ${kind}`)
  }

  /** Ends the fault phase. The effects of faults end for all nodes, or only for the nodes in `names`. */
  end(names?: readonly string[]): void {
    this.process.end()
    for (const name of this.cluster.names) {
      this.cluster.crashAtPoint(name, 0)
      this.cluster.member(name).disk.space.foreignBytes = 0
    }
    this.cluster.healAll(names)
  }

  private inject(
    { number, kind, atLeader, lot }: PlannedFault,
    after: (delayMs: number, run: () => void) => void,
  ): void {
    const { cluster, damageBudget, settings } = this
    const random = cluster.random.split(`fault ${number}`)
    if (kind in clientFaults || kind in appFaults || kind in deviceFaults || kind in runnerFaults)
      return this.injectIntoProcess(number, kind, lot, random, after)
    const leader = atLeader ? cluster.leader() : undefined
    const name = leader ?? present(cluster.names[Math.floor(lot * cluster.names.length)], 'a node')
    const strike: FaultContext = { cluster, damageBudget, settings, random, name, after }
    const struck =
      kind in trustFaults
        ? trustFaults[kind as TrustFaultKind]({ ...strike, intruder: (this.intruder ??= new Intruder(cluster)) })
        : ofMembers[kind as keyof typeof ofMembers](strike)
    if (struck === false) return
    cluster.note(name, `fault ${number}: ${kind}`)
    cluster.coverage.hit(`fault: ${kind}`)
  }

  private injectIntoProcess(
    number: number,
    kind: PlannedFault['kind'],
    lot: number,
    random: SeededRandom,
    after: (delayMs: number, run: () => void) => void,
  ): void {
    const { cluster } = this
    const { mortals, apps, devices } = cluster.guests
    const strike = { cluster, random, after }
    const oneOf = <T>(targets: readonly T[]): T =>
      present(targets[Math.floor(lot * targets.length)], 'a client or an app')
    const told = ({ name }: { readonly name: string }, struck: boolean | void): void => {
      if (struck === false) return
      cluster.note(name, `fault ${number}: ${kind}`)
      cluster.coverage.hit(`fault: ${kind}`)
    }
    if (kind in runnerFaults) {
      const machine = oneOf(cluster.machines)
      return told(machine, runnerFaults[kind as RunnerFaultKind]({ ...strike, machine }))
    }
    const target = kind in appFaults ? oneOf(apps) : oneOf(kind in deviceFaults ? devices : mortals)
    const struck =
      target instanceof AppProcess
        ? appFaults[kind as AppFaultKind]({ ...strike, app: target })
        : (kind in deviceFaults ? deviceFaults[kind as DeviceFaultKind] : clientFaults[kind as ClientFaultKind])({
            ...strike,
            client: target,
          })
    told(target, struck)
  }
}
