/** Runs tests with and without a mutant. `test/support/loader.js` puts the patched sources in, so no file is changed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../../../base/index.ts'
import { root } from '../../sources.ts'
import { patched } from './mutant.ts'
import type { TestedMutant, Tests } from './mutant.ts'
import { niceness } from './pool.ts'

/** A test in the report of Vitest. */
interface TestResult {
  readonly title: string
  readonly status: string
  readonly failureMessages: readonly string[]
}

export interface Verdict {
  readonly isCaught: boolean
  readonly how: string
}

const runLimitMs = 300_000
/** A test that hangs, which the report calls STACK_TRACE_ERROR, or that trips over a wrong patch has noticed nothing. */
const accident = /^(?:ReferenceError|SyntaxError|Error: (?:Test timed out|STACK_TRACE_ERROR))/

export class TestJudge {
  private readonly directory: string
  private readonly unpatched = new Map<string, Promise<readonly TestResult[]>>()
  private runs = 0

  constructor(directory: string) {
    this.directory = directory
  }

  async verdictOn(mutant: TestedMutant): Promise<Verdict> {
    const { patches, tests } = mutant
    try {
      const sources = patches.map(({ file }) => {
        const path = join(root, file)
        return [path, patched(file, readFileSync(path, 'utf8'), mutant)] as const
      })
      const key = JSON.stringify(tests)
      const without = this.unpatched.get(key) ?? this.run(tests, {})
      this.unpatched.set(key, without)
      return verdictOf(await without, await this.run(tests, Object.fromEntries(sources)))
    } catch (error) {
      return { isCaught: false, how: messageOf(error) }
    }
  }

  /** Runs the tests up to the first that fails. */
  private async run({ file, only }: Tests, sources: Readonly<Record<string, string>>): Promise<readonly TestResult[]> {
    const stem = join(this.directory, String(this.runs++))
    const [sourcesPath, reportPath] = [`${stem}-sources.json`, `${stem}-report.json`]
    writeFileSync(sourcesPath, JSON.stringify(sources))
    const args = ['run', file, '--maxWorkers=1', '--bail=1', '--reporter=json', `--outputFile=${reportPath}`]
    if (only !== undefined) args.push('-t', only.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`))
    const child = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', ...args], {
      cwd: root,
      env: {
        ...process.env,
        NITROSTATE_MUTANT: sourcesPath,
        NODE_COMPILE_CACHE: join(this.directory, 'compiled'),
      },
      stdio: 'ignore',
      timeout: runLimitMs,
    })
    if (child.pid !== undefined) setPriority(child.pid, niceness)
    await once(child, 'close')
    if (!existsSync(reportPath)) throw new Error(`${file} has ended without a report`)
    const report: { testResults: { assertionResults: TestResult[] }[] } = JSON.parse(readFileSync(reportPath, 'utf8'))
    return report.testResults.flatMap(({ assertionResults }) => assertionResults)
  }
}

/** Compares the results of the same tests without and with a mutant. */
export function verdictOf(without: readonly TestResult[], withMutant: readonly TestResult[]): Verdict {
  const broken = without.find(({ status }) => status === 'failed')
  if (broken !== undefined) return { isCaught: false, how: `the unpatched product fails ${failureOf(broken)}` }
  const passing = new Set(without.filter(({ status }) => status === 'passed').map(({ title }) => title))
  if (passing.size === 0) return { isCaught: false, how: 'no test runs on the unpatched product' }
  const failed = withMutant.find(({ status, title }) => status === 'failed' && passing.has(title))
  if (failed === undefined) return { isCaught: false, how: 'no test fails' }
  return { isCaught: !accident.test(failed.failureMessages[0] ?? ''), how: failureOf(failed) }
}

function failureOf({ title, failureMessages: [message = ''] }: TestResult): string {
  return `"${title}": ${message.split('\n')[0]?.slice(0, 120)}`
}
