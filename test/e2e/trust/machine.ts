/**
 * Emulates the machine of a user or service for the TLS tests: runs the CLI with a separate home directory, so that no
 * credentials are shared.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, mainPath, nitrostate } from '../harness/index.ts'
import type { CliRun } from '../harness/index.ts'

/** Matches an invite in a printed command line. */
const inviteForm = /nsi1\.[\w.-]+/

/** A machine on which somebody types commands. */
export class Machine {
  readonly home: string
  private readonly environment: Readonly<Record<string, string>>
  private readonly main: string

  /** `main` is the executable that is installed there. */
  constructor(directory: string, name: string, main = mainPath) {
    this.main = main
    this.home = join(directory, name)
    mkdirSync(this.home, { recursive: true })
    this.environment = { HOME: this.home, XDG_CONFIG_HOME: '', NITROSTATE_IDENTITY: '' }
  }

  /** Where the command line keeps the identity. */
  get identityFile(): string {
    return join(this.home, '.config/nitrostate/identity.json')
  }

  run(line: string | readonly string[], input = ''): Promise<CliRun> {
    return nitrostate(typeof line === 'string' ? line.split(' ') : line, input, this.main, this.environment)
  }

  /** Runs a command that must succeed, and returns its output. */
  async ok(line: string | readonly string[], input = ''): Promise<string> {
    const { code, out, err } = await this.run(line, input)
    expect(code === 0, `nitrostate ${String(line)}: exit code ${code}\n${out}${err}`)
    return out.trimEnd()
  }

  /** Runs a command that must fail with this error code, and returns its message. */
  async refused(code: string, line: string | readonly string[]): Promise<string> {
    const run = await this.run(line)
    expect(run.code !== 0, `nitrostate ${String(line)} was not refused:\n${run.out}`)
    expect(run.err.includes(code), `nitrostate ${String(line)} was refused without ${code}:\n${run.err}`)
    return run.err
  }

  /** The invite that a command prints. */
  async invite(line: string): Promise<string> {
    const printed = await this.ok(line)
    const [invite] = inviteForm.exec(printed) ?? []
    expect(invite !== undefined, `nitrostate ${line} prints no invite:\n${printed}`)
    return invite
  }
}
