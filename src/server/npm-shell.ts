/**
 * npx and `npm run` start a command through `sh -c`, and pass SIGTERM on to that shell only. Debian's shell ends by it
 * and leaves the command running. A shell that only waits for this process can end by nothing but a signal, so its end
 * is a request to stop.
 */
import type { Scheduler, Timer } from '../../base/index.ts'

/** The reason to stop if that shell has ended. */
export const npmGone = 'npm has ended'

const lookMs = 250

/**
 * Whether a parent with these arguments is such a shell. npm's variables alone don't tell: all descendants inherit
 * them.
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

/** Calls `then` once `isGone` holds. Returns a function that stops looking. */
export function whenGone(scheduler: Scheduler, isGone: () => boolean, then: () => void): () => void {
  const look = (): Timer =>
    scheduler.after(lookMs, () => {
      if (isGone()) then()
      else timer = look()
    })
  let timer = look()
  return () => timer.cancel()
}
