/** Replays one simulation seed, optionally after minimizing it, and prints its knobs, timeline and violations. */
import { describeKnobs } from '../../simulator/knobs.ts'
import { knobsOf, simulate } from '../../simulator/simulation.ts'
import { minimize } from '../../simulator/minimize.ts'
import type { Simulation, SimulationOptions } from '../../simulator/simulation.ts'
import { receiptKnobsOf } from '../receipts/knobs.ts'
import { simulateReceipts } from '../receipts/run.ts'

interface ReplayOptions {
  readonly trace: boolean
  readonly log: boolean
  readonly minimize: boolean
  readonly receipts: boolean
}

const keptEvents = 5_000_000

/** Replays a seed, and resolves with the exit code. */
export async function replay(seed: number, given: SimulationOptions, options: ReplayOptions): Promise<number> {
  const [play, knobs] = options.receipts ? [simulateReceipts, receiptKnobsOf] : [simulate, knobsOf]
  let simulation = given
  if (options.minimize) {
    const least = await minimize(seed, given, print, play)
    if (least === undefined) {
      print(`seed ${seed} does not fail`)
      return 0
    }
    simulation = { ...given, ...least }
    print(`after ${least.runs} runs: --only ${[...least.only].join(',')} --knobs '${JSON.stringify(least.knobs)}'`)
  }
  for (const line of describeKnobs(knobs(seed, simulation.knobs))) print(line)
  print('')
  const run = await play(seed, {
    ...simulation,
    note: print,
    ...(options.log ? { log: print } : {}),
    ...(options.trace ? { keepEvents: keptEvents } : {}),
  })
  if (options.trace) for (const line of run.trace.tail(keptEvents)) print(line)
  print('')
  for (const [row, times] of Object.entries(run.coverage)) if (row.startsWith('exempt: ')) print(`${row}: ${times}`)
  for (const one of run.violations) print(`BROKEN ${one}`)
  print(summary(run))
  return run.violations.length === 0 ? 0 : 1
}

/** A run in one line. */
function summary({ seed, trace, facts, violations }: Simulation): string {
  const told = Object.entries(facts).map(([name, value]) => `${name} ${value}`)
  return `seed ${seed} ${violations.length === 0 ? 'ok' : 'FAILED'}, trace ${trace.hash}, ${told.join(', ')}`
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
