/**
 * Sets up and tears down an end-to-end scenario: builds the project, creates a temporary directory, and stops all child
 * processes however the script exits.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { messageOf } from '../../../base/index.ts'
import { usageErrorOf } from '../../../bench/harness/usage.ts'
import { Report } from './report.ts'

/** The project's top folder. */
export const root: string = fileURLToPath(new URL('../../../', import.meta.url))
/** The built executable. */
export const mainPath: string = join(root, 'dist/src/cli/main.js')

const cleanups = new Set<() => void>()

/** Registers a cleanup that runs however the script exits. Returns a function that runs it early. */
export function atExit(run: () => void): () => void {
  cleanups.add(run)
  return () => {
    if (cleanups.delete(run)) run()
  }
}

const finalChecks: { readonly name: string; readonly run: () => string }[] = []

/** Registers a check that runs after the script's own. */
export function checkAtEnd(name: string, run: () => string): void {
  finalChecks.push({ name, run })
}

function cleanUp(): void {
  for (const run of [...cleanups].toReversed()) {
    cleanups.delete(run)
    try {
      run()
    } catch (error) {
      process.stderr.write(`cleaning up: ${messageOf(error)}\n`)
    }
  }
}

/** The context that a scenario receives. */
export interface ScenarioContext {
  readonly report: Report
  /** A fresh directory; removed at the end unless a check failed or KEEP is set. */
  readonly directory: string
  /** Command-line arguments. Scripts take them as the names of the parts to run; none means all. */
  readonly only: readonly string[]
}

/** Builds the project, runs the script and ends the process: 0 when all checks passed, 1 otherwise. */
export async function main(name: string, script: (context: ScenarioContext) => Promise<void>): Promise<never> {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(1))
  process.once('exit', cleanUp)
  const fatal = (error: unknown): never => {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : messageOf(error)}\n`)
    process.exit(1)
  }
  process.once('uncaughtException', fatal)
  process.once('unhandledRejection', fatal)
  build()
  // Checks compare command output, and some environments force colours even without a terminal.
  process.env['NO_COLOR'] = '1'
  const directory = mkdtempSync(join(tmpdir(), `nitrostate-${name}-`))
  const report = new Report()
  let code = 1
  try {
    await report.inTime(process.env['E2E_MINUTES'], script({ report, directory, only: process.argv.slice(2) }))
    if (finalChecks.length > 0) report.section('at the end')
    for (const check of finalChecks) await report.check(check.name, check.run)
    code = report.finish()
  } catch (error) {
    const wrong = usageErrorOf(error)
    if (wrong !== undefined) {
      process.stderr.write(`${wrong}; see --help\n`)
      rmSync(directory, { recursive: true, force: true })
      process.exit(2)
    }
    report.finish()
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : messageOf(error)}\n`)
  }
  cleanUp()
  if (code === 0 && process.env['KEEP'] === undefined) rmSync(directory, { recursive: true, force: true })
  else process.stdout.write(`data and logs of the servers are kept in ${directory}\n`)
  process.exit(code)
}

/** Rebuilds `dist`, from which the servers run, unless SKIP_BUILD is set. */
function build(): void {
  if (process.env['SKIP_BUILD'] !== undefined) return
  const { status, stdout, stderr, error } = spawnSync('npm', ['run', '-s', 'build'], { cwd: root, encoding: 'utf8' })
  if (status === 0) return
  process.stderr.write(
    `the build failed, so there is nothing to test:\n${error ? messageOf(error) : stdout + stderr}\n`,
  )
  process.exit(1)
}
