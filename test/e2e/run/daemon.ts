/**
 * Runs a long-lived `nitrostate` command for end-to-end tests, such as a runner, a gateway or `logs --follow`. The
 * process never outlives the script.
 */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { appendFileSync, readFileSync } from 'node:fs'
import { CheckFailed, atExit, mainPath, until } from '../harness/index.ts'
import type { Exit } from '../harness/index.ts'

export interface DaemonStart {
  readonly args: readonly string[]
  /** The complete environment. Nothing is inherited. */
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly cwd: string
  /** Its standard error is appended here. */
  readonly logPath: string
  /** The executable of another build. */
  readonly main?: string
}

export class Daemon {
  out = ''
  err = ''
  /** Undefined while it runs. */
  exited: Exit | undefined
  readonly ended: Promise<Exit>
  private readonly child: ChildProcess

  constructor({ args, environment, cwd, logPath, main = mainPath }: DaemonStart) {
    this.child = spawn(process.execPath, [main, ...args], { cwd, env: environment })
    const forget = atExit(() => void this.child.kill('SIGKILL'))
    this.child.stdin?.on('error', () => {})
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.out += text))
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.err += text
      appendFileSync(logPath, text)
    })
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        forget()
        resolve((this.exited = { code, signal }))
      })
    })
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal)
  }

  /** Shuts the process down gracefully, even if it is paused. */
  stop(): Promise<Exit> {
    this.signal('SIGTERM')
    this.signal('SIGCONT')
    return this.ended
  }

  kill(): Promise<Exit> {
    this.signal('SIGKILL')
    return this.ended
  }

  /** Writes `text` to standard input, and closes it. */
  input(text: string): void {
    this.child.stdin?.end(text)
  }

  /** Closes standard input, as the exit of the parent would. */
  closeInput(): void {
    this.child.stdin?.end()
  }

  /** Waits for output that matches, on either stream. Fails at once if the process exits first. */
  async wrote(pattern: RegExp, timeoutMs = 60_000): Promise<RegExpExecArray> {
    const look = (): RegExpExecArray | null | undefined =>
      pattern.exec(this.err) ?? pattern.exec(this.out) ?? (this.exited === undefined ? undefined : null)
    const found = await until(`it writes ${pattern}`, look, { timeoutMs, everyMs: 10, why: () => this.tail() })
    if (found === null) throw new CheckFailed(`it ended without writing ${pattern}:\n${this.tail()}`)
    return found
  }

  tail(lines = 12): string {
    return this.err.trimEnd().split('\n').slice(-lines).join('\n')
  }
}

/** The most resident memory that a running daemon has had, as a remark for a report. */
export function peakMemory({ pid }: Daemon): string {
  const kibibytes = Number(/^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
  return `${((kibibytes * 1024) / 1e6).toFixed(0)} MB of memory at most`
}
