/**
 * Stops the server when the npx or `npm run` that started it is terminated. npm runs commands through `sh -c` and
 * forwards SIGTERM only to that shell. Debian's shell then exits and leaves the command running. A shell that only
 * waits for this process can have exited only by a signal, so its exit is treated as a request to stop.
 */
import type { Scheduler, Timer } from '../../base/index.ts'

/** The reason to stop if that shell has ended. */
export const npmGone = 'npm has ended'

const lookMs = 250

/**
 * Whether a parent with these arguments is npm's shell. npm's environment variables are not enough to tell, since all
 * descendants inherit them.
 */
export function isNpmShell(
  environment: Readonly<Record<string, string | undefined>>,
  [, flag, line = '']: readonly string[],
): boolean {
  const { npm_command: command, npm_lifecycle_script: script } = environment
  if (command === undefined || script === undefined || flag !== '-c' || !line.startsWith(script)) return false
  // With `&`, the process may be meant to outlive the shell.
  return /^["']?nitrostate["']? [^&]*$/.test(line)
}

/** Polls `isGone`, and calls `then` once it is true. Returns a function that stops polling. */
export function whenGone(scheduler: Scheduler, isGone: () => boolean, then: () => void): () => void {
  const look = (): Timer =>
    scheduler.after(lookMs, () => {
      if (isGone()) then()
      else timer = look()
    })
  let timer = look()
  return () => timer.cancel()
}
