/** Runs the named checks of an end-to-end scenario, and prints one line for each and a total at the end. */
import { setTimeout as delay } from 'node:timers/promises'
import { messageOf } from '../../../base/index.ts'

/** Counts checks and decides the exit code. */
export class Report {
  private passed = 0
  private readonly failures: string[] = []
  private readonly running = new Set<{ readonly name: string }>()
  private readonly startedMs = performance.now()
  private readonly groups = new Map<Report, string>()
  private readonly print: (line: string) => void

  constructor(print: (line: string) => void = (line) => process.stdout.write(`${line}\n`)) {
    this.print = print
  }

  /**
   * Runs checks that may overlap with others in time. Their lines are printed together when they have ended, and the title is put
   * before the names of those that failed. An error outside a check counts as a failure, and the other groups go on.
   */
  async group(title: string, run: (report: Report) => Promise<void>): Promise<void> {
    const lines: string[] = []
    const group = new Report((line) => lines.push(line))
    this.groups.set(group, title)
    await run(group).catch((error: unknown) => group.check('runs to its end', () => Promise.reject(error)))
    this.groups.delete(group)
    this.passed += group.passed
    this.failures.push(...group.failures.map((name) => `${title}: ${name}`))
    this.print([`\n#### ${title} (${group.seconds()} s)`, ...lines].join('\n'))
  }

  /** Prints a heading. */
  section(title: string): void {
    this.print(`\n== ${title}`)
  }

  /** Prints a progress line. */
  note(line: string): void {
    this.print(`   ${line}`)
  }

  /**
   * Runs one named check, which passes unless it throws. A string that it returns is printed as a remark. Resolves with
   * whether it passed.
   */
  async check(name: string, run: () => Promise<string | void> | string | void): Promise<boolean> {
    const check = { name }
    this.running.add(check)
    try {
      const remark = await run()
      this.passed++
      this.print(`ok   ${name}${typeof remark === 'string' && remark !== '' ? ` (${remark})` : ''}`)
      return true
    } catch (error) {
      this.failures.push(name)
      const told =
        error instanceof CheckFailed ? error.message : error instanceof Error ? error.stack : messageOf(error)
      this.print(`FAIL ${name}\n     ${String(told).replaceAll('\n', '\n     ')}`)
      return false
    } finally {
      this.running.delete(check)
    }
  }

  /**
   * Resolves when the script finishes. After `minutes`, resolves anyway and records a failure that names the hanging
   * checks.
   */
  async inTime(minutes: string | undefined, script: Promise<void>): Promise<void> {
    if (minutes === undefined) return script
    const late = delay(Number(minutes) * 60_000, 'late', { ref: false })
    if ((await Promise.race([script, late])) !== 'late') return
    const names = this.runningNames()
    await this.check(`the script ends within ${minutes} minutes`, () => {
      throw new CheckFailed(`it is still at: ${names.join('; ') || 'what follows the last line above'}`)
    })
  }

  /** Prints `N passed, N failed` and returns the exit code. */
  finish(): number {
    for (const name of this.failures) this.print(`failed: ${name}`)
    this.print(`\n${this.passed} passed, ${this.failures.length} failed (${this.seconds()} s)`)
    return this.failures.length === 0 && this.passed > 0 ? 0 : 1
  }

  private runningNames(): string[] {
    const inGroups = [...this.groups].map(([group, title]) => [title, ...group.runningNames()].join(': '))
    return [...[...this.running].map(({ name }) => name), ...inGroups]
  }

  private seconds(): number {
    return Math.round((performance.now() - this.startedMs) / 1000)
  }
}

/** A failed assertion. It is reported without a stack trace. */
export class CheckFailed extends Error {}

/** Fails the check unless `condition`. */
export function expect(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new CheckFailed(typeof message === 'string' ? message : message())
}
