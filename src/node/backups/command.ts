/** Runs the operator's command that ships a backup elsewhere. */
import { spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { absolutePath } from '../../disk/index.ts'

/** How a command has ended. */
export interface CommandResult {
  /** Such as `exit code 1`; undefined if it has succeeded. */
  readonly failure: string | undefined
  /** The end of what it has printed. */
  readonly output: string
}

/** The port for commands. When the signal aborts, the command and its children are killed. */
export type RunCommand = (
  command: string,
  file: string,
  signal: AbortSignal,
  moreArguments?: readonly string[],
) => Promise<CommandResult>

const outputLengthMax = 2000
/** How long output is awaited after the shell has ended. A child in the background may keep the pipes open. */
const lastOutputMs = 200

/** The path is never part of the shell's text: it is the argument `$1`, and a variable. */
export const runShellCommand: RunCommand = (command, file, signal, moreArguments = []) =>
  new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const path = absolutePath(file)
    const { NITROSTATE_JOIN_SECRET_VALUE: _, ...inherited } = process.env
    const child = spawn('/bin/sh', ['-c', command, 'backup-command', path, ...moreArguments], {
      env: { ...inherited, NITROSTATE_BACKUP_FILE: path },
      stdio: ['ignore', 'pipe', 'pipe'],
      // It leads a process group, so that its children can be killed with it.
      detached: true,
    })
    child.once('error', reject)
    const { pid } = child
    if (pid === undefined) return
    const pipes = [child.stdout, child.stderr] as Socket[]
    let output = ''
    for (const pipe of pipes) {
      pipe.setEncoding('utf8').on('data', (text: string) => (output = (output + text).slice(-outputLengthMax)))
    }
    const kill = (): void => {
      try {
        process.kill(-pid, 'SIGKILL')
      } catch {
        // The group has just ended.
      }
    }
    signal.addEventListener('abort', kill)
    child.once('exit', (code, killedBy) => {
      signal.removeEventListener('abort', kill)
      const failure = code === null ? `signal ${killedBy}` : `exit code ${code}`
      const finish = (): void => {
        clearTimeout(timer)
        // Closing the pipes would kill a child in the background at its next output.
        for (const pipe of pipes) pipe.unref()
        resolve({ failure: code === 0 ? undefined : failure, output: output.trim() })
      }
      const timer = setTimeout(finish, lastOutputMs)
      child.once('close', finish)
    })
  })
