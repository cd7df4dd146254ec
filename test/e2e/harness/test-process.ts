/** Starts a child process for a scenario, keeps its output, signals it and waits for it. It is killed when the script exits. */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { messageOf } from '../../../base/index.ts'
import { CheckFailed } from './report.ts'
import { atExit } from './run.ts'
import { hangTimeoutMs, until } from './wait.ts'

export interface ProcessOptions {
  /** The complete environment. Default: that of the script. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  readonly cwd?: string
  /** Its standard error is also appended to this file. */
  readonly logPath?: string
  readonly discardsStdout?: boolean
  /** It gets SIGTERM after this time. */
  readonly timeoutMs?: number
}

/** How a process ended. Both are null if it could not be started. */
export interface Exit {
  readonly code: number | null
  readonly signal: string | null
}

export class TestProcess {
  /** Its standard output and error so far. */
  out = ''
  err = ''
  /** Undefined while it runs. */
  exited: Exit | undefined
  /** True between {@link pause} and {@link resume}. */
  isPaused = false
  /** Resolves when it has exited and its output is complete. */
  readonly ended: Promise<Exit>
  private readonly child: ChildProcess

  constructor(command: string, args: readonly string[], options: ProcessOptions = {}) {
    const { cwd, discardsStdout = false, environment: env, logPath, timeoutMs: timeout } = options
    this.child = spawn(command, args, {
      cwd,
      env,
      timeout,
      stdio: ['pipe', discardsStdout ? 'ignore' : 'pipe', 'pipe'],
    })
    const forget = atExit(() => this.signal('SIGKILL'))
    this.child.stdin?.on('error', () => {})
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.out += text))
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.err += text
      if (logPath !== undefined) appendFileSync(logPath, text)
    })
    this.ended = new Promise((resolve) => {
      const end = (exit: Exit): void => {
        this.exited ??= exit
        forget()
        resolve(this.exited)
      }
      this.child.once('error', (error) => {
        this.err += messageOf(error)
        end({ code: null, signal: null })
      })
      this.child.once('close', (code, signal) => end({ code, signal }))
    })
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  get running(): boolean {
    return this.exited === undefined
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal)
  }

  /** Shuts the process down gracefully. */
  stop(): Promise<Exit> {
    this.signal('SIGTERM')
    return this.ended
  }

  /** Kills the process without letting it clean up. */
  kill(): Promise<Exit> {
    this.signal('SIGKILL')
    return this.ended
  }

  pause(): void {
    this.isPaused = true
    this.signal('SIGSTOP')
  }

  resume(): void {
    this.isPaused = false
    this.signal('SIGCONT')
  }

  /** Writes `text` to standard input, and closes it. */
  input(text: string): void {
    this.child.stdin?.end(text)
  }

  /** Closes standard input, as the exit of the parent would. */
  closeInput(): void {
    this.child.stdin?.end()
  }

  /** Waits for output that matches, on either stream, and returns that text. Fails at once if the process exits first. */
  async wrote(pattern: RegExp, timeoutMs = hangTimeoutMs): Promise<string> {
    const found = await until(
      `the process writes ${pattern}`,
      () => pattern.exec(this.err) ?? pattern.exec(this.out) ?? (this.running ? undefined : null),
      { timeoutMs, everyMs: 20, why: () => this.tail() },
    )
    if (found === null) throw new CheckFailed(`the process ended without writing ${pattern}:\n${this.tail()}`)
    return found[0]
  }

  /** Waits for the process to exit. */
  end(timeoutMs = hangTimeoutMs): Promise<Exit> {
    return until('the process ends', () => this.exited, { timeoutMs, everyMs: 20, why: () => this.tail() })
  }

  /** The last lines of its standard error. */
  tail(lines = 12): string {
    return this.err.trimEnd().split('\n').slice(-lines).join('\n')
  }
}
