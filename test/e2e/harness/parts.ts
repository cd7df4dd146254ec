/**
 * Selects the parts of an end-to-end scenario from the command line, and runs them in sequence on one three-member
 * cluster.
 */
import { scriptArgs } from '../../../bench/harness/usage.ts'
import { Cluster } from './cluster.ts'
import type { Report } from './report.ts'
import { main } from './run.ts'

/** Parts by name, in the order in which they run. */
export type Parts = Readonly<Record<string, Part>>

/** `isShort` selects the quick variant that runs for every change. */
export type Part = (report: Report, cluster: Cluster, directory: string, isShort: boolean) => Promise<void>

/** The parts that were named on the command line, by themselves or after `--only`, or else all; and whether `--short` was given. */
export function chosenParts<P>(
  name: string,
  parts: Readonly<Record<string, P>>,
): { readonly chosen: readonly (readonly [string, P])[]; readonly isShort: boolean } {
  const { values, positionals } = scriptArgs(`test/e2e/${name}.ts`, {
    allowPositionals: true,
    options: { only: { type: 'string', multiple: true }, short: { type: 'boolean', default: false } },
  })
  const only = [...positionals, ...(values.only ?? [])]
  const unknown = only.find((part) => !Object.hasOwn(parts, part))
  if (unknown !== undefined) {
    process.stderr.write(`there is no part ${unknown}; known are ${Object.keys(parts).join(', ')}\n`)
    process.exit(2)
  }
  const chosen = Object.entries(parts).filter(([part]) => only.length === 0 || only.includes(part))
  return { chosen, isShort: values.short }
}

/** Starts a cluster, waits for a leader, and runs the chosen parts on it. */
export async function runParts(name: string, parts: Parts): Promise<void> {
  const { chosen, isShort } = chosenParts(name, parts)
  await main(name, async ({ report, directory }) => {
    const founders = ['n1', 'n2', 'n3']
    const cluster = await Cluster.make({ directory, founders })
    try {
      await cluster.startWhole(founders)
      for (const [, run] of chosen) await run(report, cluster, directory, isShort)
    } finally {
      await cluster.close()
    }
  })
}
