/**
 * Spawns a sidecar process (runner or gateway). Like the servers of `nitrostate dev`, it has its own process group and
 * stops when its standard input closes, which also happens when its parent is killed.
 */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { CliContext } from '../context.ts'
import { withoutSettings, type ChildEnd } from '../dev/child.ts'

export interface SidecarProcess {
  readonly pid: number
  readonly ended: Promise<ChildEnd>
  stop(): void
  kill(): void
}

/** Starts `nitrostate` with these arguments, and calls `onLine` with each line of its log. */
export type SpawnSidecar = (args: readonly string[], onLine: (line: string) => void) => SidecarProcess

/**
 * Limits the log rate, because the parent may be a node with a single thread. Excess lines are buffered in the child.
 */
const linesPerSecondMax = 200

export function sidecarSpawner({ mainPath, environment, scheduler }: CliContext): SpawnSidecar {
  return (args, onLine) => {
    const child = spawn(process.execPath, [mainPath, ...args, '--exit-with-parent'], {
      stdio: ['pipe', 'ignore', 'pipe'],
      detached: true,
      env: withoutSettings(environment),
    })
    const ended = new Promise<ChildEnd>((resolve) => {
      child.on('error', (error) => {
        onLine(error.message)
        resolve({ code: null, signal: null })
      })
      child.once('close', (code, signal) => resolve({ code, signal }))
    })
    // The streams are missing if spawning failed for lack of file descriptors.
    const { stdin: input, stderr: log } = child as Partial<typeof child>
    input?.on('error', () => {})
    let count = 0
    const lines = log && createInterface({ input: log, crlfDelay: Infinity })
    lines?.on('line', (line) => {
      if (count === 0) {
        scheduler.after(1000, () => {
          count = 0
          log?.resume()
        })
      }
      if (++count === linesPerSecondMax) log?.pause()
      onLine(line)
    })
    return { pid: child.pid ?? 0, ended, stop: () => void input?.end(), kill: () => void child.kill('SIGKILL') }
  }
}
