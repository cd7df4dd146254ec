/**
 * Measures every performance budget and prints each figure next to its limit:
 *
 *   npm run bench -- budgets [--only GROUP,... --long --list]
 *
 * It builds the project, then runs short versions of the benchmarks and scenarios, and `npm test`, one at a time. The
 * machine should be idle. `--list` shows the groups, limits and commands without running them. `--long` adds the steps
 * that take minutes each, and the soak of an hour. The exit code is 1 if a figure is over its limit or a command has
 * failed.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { messageOf } from '../base/index.ts'
import { runCommand } from './budgets/command.ts'
import { groups, missingPrerequisite } from './budgets/groups.ts'
import type { Step } from './budgets/groups.ts'
import { emptyRow, rowsOf, summaryOf } from './budgets/verdicts.ts'
import type { Outcome, Row } from './budgets/verdicts.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { limitText } from './harness/budget.ts'
import type { Budget } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'

/** A command that takes longer is considered hung. */
const timeoutsMs = { short: 480_000, long: 1_800_000 }
const logs = 'tmp/budgets'
const rules = `A figure is the median of its rounds, with the lowest and the highest. Loads are clients/connections.
Against the release it is the geometric mean of pairs ± its noise (two standard errors), and over if it is beyond
the limit by more than that noise.`

const { values } = scriptArgs('bench/budgets.ts', {
  options: {
    only: { type: 'string', default: Object.keys(groups).join(',') },
    long: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
})
const only = values.only.split(',')
const unknown = only.find((name) => !Object.hasOwn(groups, name))
if (unknown !== undefined) {
  process.stderr.write(`--only: ${unknown} is none of ${Object.keys(groups).join(', ')}\n`)
  process.exit(2)
}
const chosen = Object.entries(groups).filter(([name]) => only.includes(name))
const interrupt = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => interrupt.abort())

if (values.list) list()
else await measureAll()

function list(): void {
  const lines: string[] = []
  for (const [group, steps] of chosen) {
    lines.push(group)
    for (const step of steps) {
      const skipped = skipReason(step)
      lines.push(`  ${skipped === undefined ? step.command : `not measured: ${skipped}`}`)
      for (const budget of step.budgets) {
        lines.push(
          `    ${budget.name}: ${limitText(budget)}${budget.peer === undefined ? '' : `, beside ${budget.peer}`}`,
        )
      }
    }
  }
  print(lines.join('\n'))
}

async function measureAll(): Promise<void> {
  print(
    `Node ${process.version}, ${coreCount()} cores; ${significant(loadPerCore())} runnable processes per core before`,
  )
  print(rules)
  rmSync(logs, { recursive: true, force: true })
  mkdirSync(logs, { recursive: true })
  const built: Outcome =
    process.env['SKIP_BUILD'] === undefined ? await run('npm run build', 'build') : { readings: [] }
  const all = rowsOf([], built)
  if (all.length > 0) print(`The build ${built.failure}`)
  for (const [group, steps] of all.length > 0 ? [] : chosen) {
    const startMs = performance.now()
    const rows: Row[] = []
    for (const [at, step] of steps.entries()) rows.push(...(await measure(step, `${group}-${at + 1}`)))
    const cells = rows.map((row) => [row.name, row.figure, row.limit, row.peer, row.verdict, row.remark])
    const table = markdownTable(['', 'figure', 'limit', 'peer', 'verdict', 'remark'], cells)
    print(`\n### ${group} (${Math.round((performance.now() - startMs) / 1000)} s)\n\n${table}`)
    all.push(...rows)
  }
  const { text, exitCode } = summaryOf(all)
  print(`\nThe output of each command is in ${logs}.\n${text} (${Math.round(process.uptime())} s)`)
  process.exitCode = interrupt.signal.aborted ? 1 : exitCode
}

/** Returns the reason for skipping a step in this run, if any. */
function skipReason({ command, how, needs }: Step): string | undefined {
  if (how === 'long' && !values.long) return `needs --long, or ${command}`
  return interrupt.signal.aborted ? 'interrupted' : missingPrerequisite(needs)
}

async function measure(step: Step, name: string): Promise<Row[]> {
  const left: Row[] = []
  const wanted: Budget[] = []
  for (const budget of step.budgets) {
    const why = skipReason(step) ?? missingPrerequisite(budget.peer)
    if (why === undefined) wanted.push(budget)
    else left.push(emptyRow(budget, 'not measured', why))
  }
  if (wanted.length === 0) return left
  const outcome = await outcomeOf(step, name).catch((error: unknown) => ({ readings: [], failure: messageOf(error) }))
  return [...rowsOf(wanted, outcome), ...left]
}

async function outcomeOf({ command, budgets, how, timeoutMs }: Step, name: string): Promise<Outcome> {
  const [first] = budgets as [Budget]
  const outcome = await run(command, name, timeoutMs ?? (how === 'long' ? timeoutsMs.long : timeoutsMs.short))
  if (how !== 'timed') return outcome
  return { ...outcome, readings: [{ name: first.name, values: [outcome.seconds], remark: '' }] }
}

async function run(command: string, name: string, ms = timeoutsMs.short): ReturnType<typeof runCommand> {
  process.stderr.write(`${command}\n`)
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), ms)
  const signal = AbortSignal.any([interrupt.signal, late.signal])
  const options = { path: resolve(logs, name), signal }
  const [, benchmark] = command.split('npm run bench -- ')
  try {
    if (benchmark === undefined) return await runCommand(command.split(' '), options)
    // The benchmarks are already compiled. Each gets its own TMPDIR, because a killed one does not remove its data.
    const words = [process.execPath, 'build/bench/main.js', ...benchmark.split(' ')]
    return await withDirectory((directory) => runCommand(words, { ...options, environment: { TMPDIR: directory } }))
  } finally {
    clearTimeout(timer)
  }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
