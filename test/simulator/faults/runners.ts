/**
 * The faults that the simulator injects into runners and their machines. Many last for longer than a host's lease, and
 * some until the host's instances start elsewhere.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { runnerFaultKinds } from '../coverage-table/rows.ts'
import type { RunnerFaultKind } from '../coverage-table/rows.ts'
import type { RunnerMachine } from '../cluster/runner-machine.ts'
import { planWorkloadFaults } from './workload-faults.ts'
import type { PlannedFault } from './schedule.ts'

/** The context of a machine's fault. */
export interface RunnerFaultContext {
  readonly cluster: Cluster
  readonly random: SeededRandom
  readonly machine: RunnerMachine
  /** Calls `run` later, unless the fault phase has ended by then. */
  readonly after: (delayMs: number, run: () => void) => void
}

type RunnerFault = (context: RunnerFaultContext) => boolean | void

function lengthMs(random: SeededRandom): number {
  return random.chance(0.25) ? random.between(28_000, 45_000) : random.between(20, random.pick([1_000, 5_000, 20_000]))
}

const kill: RunnerFault = ({ machine, random, after }) => {
  if (!machine.runner.running) return false
  machine.killRunner()
  after(lengthMs(random), () => machine.runner.start())
  return true
}

/** Kills the runner after it has started a process and before it has recorded it. */
const killAmidStart: RunnerFault = (context) => {
  context.machine.atNext.start = () => context.after(0, () => kill(context))
}

const pause: RunnerFault = ({ machine: { runner }, random }) => {
  if (!runner.running || runner.paused) return false
  runner.pauseFor(lengthMs(random))
  return true
}

/** Pauses the planner after it has made a plan, so that it sends the plan when another planner leads. */
const pauseAmidWrite: RunnerFault = ({ cluster, random }) => {
  const planner = cluster.machines.find(({ isPlanner }) => isPlanner)
  if (planner !== undefined) planner.atNext.write = () => planner.runner.pauseFor(random.between(9_000, 16_000))
  return planner !== undefined
}

function cutOff({ cluster, random, after }: RunnerFaultContext, names: readonly string[], forMs: number): void {
  cluster.partition(names, cluster.names, random.chance(0.5) ? 'cut' : 'blackhole')
  after(forMs, () => cluster.heal(names, cluster.names))
}

/** Prefers the machine that runs the single service. On any other machine this fault would only cut off the runner. */
const machineCutOff: RunnerFault = (context) => {
  const { cluster, machine, random } = context
  const { names } = cluster.machines.find(({ system }) => system.holdsLock) ?? machine
  cutOff(context, names, random.between(5_000, random.pick([15_000, 45_000])))
}

const reboot: RunnerFault = ({ machine, random, after }) => {
  machine.powerOff()
  after(lengthMs(random), () => machine.runner.start())
}

export const runnerFaults: Readonly<Record<RunnerFaultKind, RunnerFault>> = {
  'runner kill': kill,
  'runner kill amid a start': killAmidStart,
  'runner pause': pause,
  'planner pause amid a write': pauseAmidWrite,
  'runner cut off': (context) => cutOff(context, [context.machine.name], lengthMs(context.random)),
  'machine cut off': machineCutOff,
  'machine reboot': reboot,
  'service kill': ({ machine, random }) => machine.system.killOne(random, 'program'),
  'lock process kill': ({ cluster, random }) => cluster.machines.some(({ system }) => system.killOne(random, 'lock')),
}

/** Plans the faults of runners in a run. Their numbers continue after `before`. */
export function planRunnerFaults(cluster: Cluster, knobs: Knobs, before: number): PlannedFault[] {
  const { runners, runnerWeights: weights, runnerPauseMs: pauseMs, faultsMs: workMs } = knobs
  if (runners === 0) return []
  const faults = { kinds: runnerFaultKinds, weights, workMs, firstMs: 2 * pauseMs[0], pauseMs }
  return planWorkloadFaults(cluster.random.split('faults of runners'), knobs, faults, before)
}
