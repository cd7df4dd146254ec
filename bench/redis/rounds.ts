/** Lets systems take turns under the same loads, and prints their figures and ratios. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange, spread } from '../harness/spread.ts'
import { fileTable, functionTable } from '../profile/report.ts'
import { summarize } from '../profile/summary.ts'
import type { Deployment } from './deployment.ts'

export interface Plan {
  readonly rounds: number
  readonly measureMs: number
  readonly warmupMs: number
  /** The folder for processor profiles of this build. */
  readonly profiles: string | undefined
}

export interface Load {
  readonly title: string
  /** Whether requests arrive at a fixed rate. Such a load has fewer of them, so it runs twice as long. */
  readonly isPaced?: boolean
  run(forMs: number): Promise<{ readonly requests: number; readonly figures: Figures }>
}

export interface Contender {
  readonly title: string
  readonly deployment: Deployment
  readonly loads: readonly Load[]
}

type Figures = Readonly<Record<string, number>>

/** Each load runs unmeasured for this long first, while the processes catch up on their timers or finish the previous load. */
const settleMs = 250

/** Prints one table for each of `ours`. */
export async function compare(
  part: string,
  ours: readonly Contender[],
  others: readonly Contender[],
  plan: Plan,
): Promise<void> {
  const all = [...ours, ...others]
  const results = new Map(all.map((contender) => [contender, [] as Figures[]]))
  for (const { deployment, loads } of all) await deployment.turn(async () => loads[0]?.run(plan.warmupMs))
  for (let round = 1; round <= plan.rounds; round++) {
    for (const contender of round % 2 === 0 ? all : all.toReversed()) {
      const figures = await contender.deployment.turn(() => measure(contender, plan.measureMs))
      results.get(contender)?.push(figures)
      const line = Object.values(figures).map(significant).join(' ')
      process.stderr.write(`${part}, round ${round}, ${contender.title}: ${line}\n`)
    }
  }
  const valuesOf = (contender: Contender, name: string): number[] =>
    (results.get(contender) ?? []).map((figures) => figures[name] ?? Number.NaN)
  for (const one of ours) {
    const rows = Object.keys(results.get(one)?.[0] ?? {}).map((name) =>
      rowOf(
        name,
        valuesOf(one, name),
        others.map((other) => valuesOf(other, name)),
      ),
    )
    console.log(`\n${markdownTable([part, one.title, ...others.flatMap(({ title }) => [title, 'ratio'])], rows)}`)
    const { profiles } = plan
    if (profiles !== undefined) await one.deployment.turn(() => profile(part, one, profiles, plan.warmupMs))
  }
}

async function measure({ deployment, loads }: Contender, measureMs: number): Promise<Figures> {
  const all: Record<string, number> = {}
  for (const load of loads) {
    await load.run(Math.min(settleMs, measureMs))
    const before = deployment.usage()
    const { requests, figures } = await load.run(load.isPaced === true ? 2 * measureMs : measureMs)
    const after = deployment.usage()
    const costs = {
      'CPU µs a request': (after.cpuUs - before.cpuUs) / requests,
      'disk bytes a request': (after.diskBytes - before.diskBytes) / requests,
    }
    for (const [name, value] of Object.entries({ ...figures, ...costs })) all[`${load.title}: ${name}`] = value
  }
  return all
}

function rowOf(name: string, ours: readonly number[], others: readonly (readonly number[])[]): string[] {
  const cells = others.flatMap((theirs) => [significant(median(theirs)), spread(ratioRange(ours, theirs), 'x')])
  return [name, significant(median(ours)), ...cells]
}

/** Sampling slows the replicas down, so it has a turn of its own. */
async function profile(part: string, contender: Contender, folder: string, forMs: number): Promise<void> {
  const { replicas } = contender.deployment
  mkdirSync(folder, { recursive: true })
  for (const load of contender.loads) {
    const name = `${part} ${contender.title} ${load.title}`.toLowerCase().replaceAll(/\W+/g, '-')
    await load.run(settleMs)
    await Promise.all(replicas.map((replica) => replica.ask({ kind: 'start-profile' }, 'profiling')))
    await load.run(forMs)
    const written = await Promise.all(
      replicas.map((one, at) =>
        one.ask({ kind: 'stop-profile', pathPrefix: join(folder, `${name}-${at}`) }, 'profiled'),
      ),
    )
    const { path = '' } = written.find(({ leads }) => !leads) ?? {}
    const summary = summarize(JSON.parse(readFileSync(path, 'utf8')))
    console.log(`\n${path}\n\n${fileTable(summary)}\n\n${functionTable(summary)}`)
  }
}
