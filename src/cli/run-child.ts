/**
 * Runs the child command of `nitrostate lock`, `elect` or `watch` until it exits. The child inherits standard output
 * and error.
 */
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import type { ChildRun } from './child.ts'
import { obstacleOf } from './runnable.ts'

/** The exit codes that shells use for a command that does not exist, and for a command that exists but can't be run. */
const notFound = 127
const notRunnable = 126

/**
 * Describes a spawn error for a command that exists. `ENOENT` then means that the interpreter in its shebang line is
 * missing.
 */
function spawnErrorText(command: string, error: NodeJS.ErrnoException): string {
  return error.code === 'ENOENT' ? `${command}: the program in its first line does not exist` : error.message
}

/** Resolves with the exit code. If a signal ended the child, that is 128 plus the signal's number, as in a shell. */
export function runChild({ command, args, environment, input, sharesInput, stop }: ChildRun): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      stdio: [sharesInput === true ? 'inherit' : 'pipe', 'inherit', 'inherit'],
      env: { ...process.env, ...environment },
    })
    child.once('error', (error: NodeJS.ErrnoException) => {
      process.stderr.write(`error: ${obstacleOf(command)?.reason ?? spawnErrorText(command, error)}\n`)
      resolve(error.code === 'ENOENT' ? notFound : notRunnable)
    })
    let killTimer: NodeJS.Timeout | undefined
    const end = (): void => {
      // Without a child process there is no process id, and Node would send the signal to 0, which is this whole process group.
      if (child.pid === undefined) return
      child.kill('SIGTERM')
      killTimer = setTimeout(() => child.kill('SIGKILL'), stop?.killAfterMs)
    }
    if (stop?.signal.aborted === true) end()
    else stop?.signal.addEventListener('abort', end)
    child.once('exit', () => {
      clearTimeout(killTimer)
      stop?.signal.removeEventListener('abort', end)
    })
    child.once('close', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])))
    if (sharesInput === true) return
    // It is no error if the child does not read its input.
    child.stdin?.on('error', () => {})
    child.stdin?.end(input)
  })
}
