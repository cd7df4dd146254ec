/**
 * One run of the `day` scenario on one Node version. It provides terminals and the installed manual, and measures each
 * step.
 */
import { existsSync, mkdirSync, readdirSync, readlinkSync, symlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { atExit, type Report } from '../harness/index.ts'
import { Section } from './manual.ts'
import type { Substitutions, Variables } from './substitutions.ts'
import { Terminal, type TerminalContext } from './terminal.ts'

/** The cost of a step: its duration, and the lines that the user typed. */
export interface StepCost {
  readonly step: string
  readonly ms: number
  readonly lines: number
}

export interface DayOptions {
  readonly report: Report
  /** The folder with the packed package and everything installed from it. */
  readonly shelf: string
  /** An empty folder. */
  readonly directory: string
  /** The binary of Node. */
  readonly node: string
  readonly places: Substitutions
}

/** Aborts a chapter at its first failed step, since later steps build on earlier ones. */
export class StepFailed extends Error {}

export class Day implements TerminalContext {
  readonly places: Substitutions
  readonly transcript: string
  readonly shelf: string
  readonly directory: string
  readonly efforts: StepCost[] = []
  private readonly report: Report
  private readonly node: string
  private readonly terminals: Terminal[] = []
  private lines = 0

  constructor({ report, shelf, directory, node, places }: DayOptions) {
    this.report = report
    this.shelf = shelf
    this.directory = directory
    this.node = node
    this.places = places
    this.transcript = join(directory, 'transcript.log')
    mkdirSync(directory, { recursive: true })
    atExit(() => this.endServices())
  }

  typed(): void {
    this.lines++
  }

  /** Runs the test's own checks in parallel. Their commands do not count as lines that the user typed. */
  async verify(...checks: readonly (() => Promise<unknown>)[]): Promise<void> {
    const { lines } = this
    await Promise.all(checks.map((check) => check()))
    this.lines = lines
  }

  /** A section of the installed manual, as `PAGE#Heading`. */
  read(place: string): Section {
    return new Section(join(this.shelf, 'project/node_modules/nitrostate'), place)
  }

  /** A terminal in the home of a machine, on which the command of this release is installed. */
  machine(name: string, variables: Variables = {}): Terminal {
    const home = join(this.directory, name)
    if (mkdirSync(home, { recursive: true }) !== undefined) {
      // npm keeps its registry and its cache.
      for (const file of ['.npmrc', '.npm'].filter((one) => existsSync(join(homedir(), one)))) {
        symlinkSync(join(homedir(), file), join(home, file))
      }
    }
    const isOurs = /^(?:npm_|NITROSTATE_|ETCDCTL_|XDG_|NODE_OPTIONS$|INIT_CWD$)/
    const terminal = new Terminal(this, home, {
      ...Object.fromEntries(Object.entries(process.env).filter(([variable]) => !isOurs.test(variable))),
      HOME: home,
      PATH: this.path('global'),
      NITROSTATE_ENDPOINTS: this.places.nowhere,
      // npx must never fetch a package of this name.
      npm_config_yes: 'false',
      npm_config_audit: 'false',
      npm_config_fund: 'false',
      ...variables,
    })
    this.terminals.push(terminal)
    return terminal
  }

  /** Like `machine`, with the quickstart's project in the home folder. */
  laptop(name: string, variables: Variables = {}): Terminal {
    const terminal = this.machine(name, variables)
    for (const file of ['node_modules', 'package.json']) {
      symlinkSync(join(this.shelf, 'project', file), join(terminal.folder, file))
    }
    return terminal
  }

  /** PATH with this Node, the command that `npm install -g` has put below `prefix`, and nothing of the checkout. */
  path(prefix?: string): string {
    const usual = (process.env['PATH'] ?? '').split(delimiter).filter((one) => !one.endsWith('node_modules/.bin'))
    const installed = prefix === undefined ? [] : [join(this.shelf, prefix, 'bin')]
    return [dirname(this.node), ...installed, ...usual].join(delimiter)
  }

  /** Checks and measures a step. Throws `StepFailed` if it fails. */
  async step<T>(step: string, run: () => Promise<T>): Promise<T> {
    const [startedMs, lines] = [performance.now(), this.lines]
    const results: T[] = []
    if (!(await this.report.check(step, async () => void results.push(await run())))) throw new StepFailed()
    this.efforts.push({ step, ms: performance.now() - startedMs, lines: this.lines - lines })
    return results[0] as T
  }

  /**
   * Kills this run's services, which outlive their servers. They are recognised by their folders, which are inside this
   * run's data directories.
   */
  endServices(): void {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      try {
        const folder = readlinkSync(`/proc/${pid}/cwd`)
        if (folder.startsWith(`${this.directory}/`) && folder.includes('/services/'))
          process.kill(Number(pid), 'SIGKILL')
      } catch {
        // The process has exited, or belongs to another user.
      }
    }
  }

  /** Runs a group of related steps, then stops all processes that they started. */
  async chapter(run: () => Promise<void>): Promise<void> {
    try {
      await run()
    } catch (error) {
      if (!(error instanceof StepFailed)) throw error
    } finally {
      await Promise.all(this.terminals.splice(0).flatMap(({ started }) => started.map((one) => one.stop())))
      this.endServices()
    }
  }
}
