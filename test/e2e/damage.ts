/**
 * Damages each file of a real server's data directory, and checks the outcome against the table in `damage/table.ts`.
 *
 * The cases run in parallel lanes, each with its own cluster. Name lanes to run only those: log, witness, state. A
 * second argument selects the targets whose name contains it.
 */
import { join } from 'node:path'
import { main } from './harness/index.ts'
import type { ScenarioContext } from './harness/index.ts'
import { Lane, names } from './damage/lane.ts'
import { runLogCase } from './damage/log-case.ts'
import { runStateCase } from './damage/state-case.ts'
import { ownLogCases, logCases, stateCases } from './damage/table.ts'
import type { Case } from './damage/table.ts'

type Run = (lane: Lane, one: Case, victim: string) => Promise<string>

interface Plan {
  readonly cases: readonly Case[]
  readonly run: Run
  /** The member to damage in the case with this index. */
  readonly victim: (at: number) => string
  /** Prepares the lane. */
  readonly before?: (lane: Lane) => Promise<void>
}

const roundRobin = (at: number): string => names[at % names.length] as string

const plans: Readonly<Record<string, readonly Plan[]>> = {
  log: [{ cases: logCases.filter(({ target }) => target === 'log segment'), run: runLogCase, victim: roundRobin }],
  witness: [{ cases: logCases.filter(({ target }) => target !== 'log segment'), run: runLogCase, victim: roundRobin }],
  state: [
    { cases: ownLogCases, run: runStateCase, victim: () => 'n2' },
    { cases: stateCases, run: runStateCase, victim: () => 'n3', before: makeJoined },
  ],
}

/** Replaces n3 with a newly joined member. Its log begins with a snapshot, so it cannot rebuild its state alone. */
async function makeJoined(lane: Lane): Promise<void> {
  await lane.cluster.server('n3').stop()
  await lane.replace('n3')
}

async function runLane(context: ScenarioContext, name: string, part: string): Promise<void> {
  const { report, directory } = context
  const lane = await Lane.make(join(directory, name))
  try {
    for (const { cases, run, victim, before } of plans[name] as readonly Plan[]) {
      await before?.(lane)
      const chosen = cases.filter(({ target }) => target.includes(part))
      for (const [at, one] of chosen.entries()) {
        const title = `${one.target}, ${one.damage}: ${one.outcome}, because ${one.because}`
        const passed = await report.check(title, () => run(lane, one, victim(at)))
        // A failed case leaves the cluster in an unknown state, which would make later results meaningless.
        if (!passed) return report.note(`lane ${name} ends here`)
      }
    }
  } finally {
    await lane.cluster.close()
  }
}

await main('damage', async (context) => {
  const [lanes = '', part = ''] = context.only
  const chosen = Object.keys(plans).filter((name) => lanes === '' || lanes.split(',').includes(name))
  context.report.section(`damage, lanes ${chosen.join(', ')}`)
  await Promise.all(chosen.map((name) => runLane(context, name, part)))
})
