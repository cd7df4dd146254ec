/**
 * Runs a long-lived `nitrostate` command for end-to-end tests, such as a runner, a gateway or `logs --follow`. The
 * process never outlives the script.
 */
import { readFileSync } from 'node:fs'
import { TestProcess, mainPath } from '../harness/index.ts'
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

export class Daemon extends TestProcess {
  constructor({ args, main = mainPath, ...options }: DaemonStart) {
    super(process.execPath, [main, ...args], options)
  }

  /** Shuts the process down gracefully, even if it is paused. */
  override stop(): Promise<Exit> {
    const ended = super.stop()
    this.resume()
    return ended
  }
}

/** The most resident memory that a running daemon has had, as a remark for a report. */
export function peakMemory({ pid }: Daemon): string {
  const kibibytes = Number(/^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
  return `${((kibibytes * 1024) / 1e6).toFixed(0)} MB of memory at most`
}
