/** Emulates a user's terminal for the `day` scenario: runs shell commands from the manual and checks their output. */
import { spawn } from 'node:child_process'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { atExit, expect, until } from '../harness/index.ts'
import { isAsShown, type Line } from './manual.ts'
import type { Substitutions } from './substitutions.ts'

/** The state that all terminals of a run share. */
export interface TerminalContext {
  readonly places: Substitutions
  /** The file that records every command and its output. */
  readonly transcript: string
  /** Called for each line that the user types or pastes. */
  typed(): void
}

const waitMsMax = 120_000

/** A command and its children. */
export class Command {
  /** Standard output and standard error, as a terminal shows them. */
  printed = ''
  /** The shell's variables after the command has exited. */
  variables = ''
  code: number | string | undefined
  private readonly line: Line
  private readonly pid: number

  constructor(line: Line, script: string, { folder, environment }: Terminal, transcript: string) {
    this.line = line
    const child = spawn('bash', ['-c', `exec 2>&1; ${script}`], {
      cwd: folder,
      env: environment,
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
    })
    this.pid = child.pid ?? Number.NaN
    appendFileSync(transcript, `[${this.pid}] ${folder} $ ${line.text}\n`)
    const [, output, , variables] = child.stdio as unknown as readonly Readable[]
    output?.setEncoding('utf8').on('data', (text: string) => {
      this.printed += text
      appendFileSync(transcript, text.replaceAll(/^(?=.)/gm, `[${this.pid}] `))
    })
    variables?.setEncoding('utf8').on('data', (text: string) => (this.variables += text))
    const forget = atExit(() => this.signal('SIGKILL'))
    child.once('close', (code, signal) => {
      this.code = code ?? signal ?? ''
      forget()
    })
  }

  /** Waits for output that matches `pattern`, or by default for the output that the manual shows. */
  async prints(pattern?: RegExp): Promise<void> {
    const { shown } = this.line
    expect(pattern !== undefined || shown !== undefined, () => this.told('has no output in the manual'))
    const has = (): boolean => pattern?.test(this.printed) ?? isAsShown(this.printed, shown ?? '')
    await this.waits('its output', () => has() || this.code !== undefined)
    expect(has(), () => this.told(`does not print\n${String(pattern ?? shown)}\nbut`))
  }

  /** Waits for the command to exit. */
  async end(): Promise<void> {
    await this.waits('its end', () => this.code !== undefined)
  }

  /** Signals the process group, as a terminal does on Ctrl-C, and waits for the command to exit. */
  async stop(signal: NodeJS.Signals = 'SIGINT'): Promise<void> {
    this.signal(signal)
    await this.end()
  }

  told(what: string): string {
    const last = this.printed.trimEnd().split('\n').slice(-25).join('\n')
    return `${this.line.from}: \`${this.line.text}\` ${what}\n${last}`
  }

  private waits(what: string, look: () => boolean): Promise<boolean> {
    return until(what, look, { timeoutMs: waitMsMax, everyMs: 10, why: () => this.told('has printed') })
  }

  private signal(signal: NodeJS.Signals): void {
    try {
      if (this.code === undefined) process.kill(-this.pid, signal)
    } catch {
      // The process has just exited.
    }
  }
}

/** A shell: it keeps the variables that its lines set. */
export class Terminal {
  readonly folder: string
  environment: Record<string, string | undefined>
  /** The commands started in this terminal that may still be running. */
  readonly started: Command[] = []
  private readonly desk: TerminalContext

  constructor(desk: TerminalContext, folder: string, environment: Terminal['environment']) {
    this.desk = desk
    this.folder = folder
    this.environment = environment
  }

  /** Types a line that must succeed, and print what the manual shows. Resolves with what it printed. */
  async type(line: Line): Promise<string> {
    this.desk.typed()
    return this.run(line)
  }

  /** Repeats a line until it has the expected result. It counts as one typed line. */
  async repeat(line: Line, isDone: (printed: string) => boolean = () => true): Promise<string> {
    this.desk.typed()
    let printed = ''
    const look = async (): Promise<boolean> => isDone((printed = await this.run(line)))
    await until(`what \`${line.text}\` should show`, look, { timeoutMs: 60_000, everyMs: 200, why: () => printed })
    return printed
  }

  /** Types a line that must fail with this error. */
  async refused(line: Line, error: RegExp): Promise<void> {
    this.desk.typed()
    const command = this.command(line, (text) => text)
    await command.end()
    expect(command.code !== 0 && error.test(command.printed), () => command.told(`is not refused with ${error}:`))
  }

  /** Types a long-running command, and does not wait for it to exit. */
  start(line: Line): Command {
    this.desk.typed()
    const command = this.command(line, (text) => `exec ${text}`)
    this.started.push(command)
    return command
  }

  /** Pastes a program into a file. */
  save(file: string, { text }: Line): void {
    writeFileSync(join(this.folder, file), this.desk.places.here(text))
  }

  private async run(line: Line): Promise<string> {
    const command = this.command(line, (text) => `set -ae; { ${text}; } 3>&-; env -0 >&3`)
    await command.end()
    expect(command.code === 0, () => command.told(`ends with ${command.code}:`))
    if (line.shown !== undefined) await command.prints()
    const variables = command.variables.split('\0').filter((one) => one !== '')
    this.environment = Object.fromEntries(variables.map((one) => one.split(/=(.*)/s, 2)))
    return command.printed
  }

  private command(line: Line, script: (text: string) => string): Command {
    const { places, transcript } = this.desk
    const text = places.here(line.text)
    const own = { ...line, text, ...(line.shown !== undefined && { shown: places.here(line.shown) }) }
    return new Command(own, script(text), this, transcript)
  }
}

/** The line that a command has printed for pasting. */
export function printedLine(printed: string, words: string): Line {
  const text = printed.split('\n').find((one) => one.includes(words))
  expect(text !== undefined, `no line with "${words}" is printed:\n${printed}`)
  return { text: text.trim(), from: 'as printed' }
}

/** A line with further flags. */
export const withFlags = (line: Line, flags: string): Line => ({ ...line, text: `${line.text} ${flags}` })

/** Replaces `words` in a line from the manual, for example to use another name. */
export function reworded(line: Line, words: string, instead: string): Line {
  expect(line.text.includes(words), `${line.from}: \`${line.text}\` lacks "${words}"`)
  return { from: line.from, text: line.text.replaceAll(words, instead) }
}
