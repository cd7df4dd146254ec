/**
 * Runs one measuring command of `npm run bench -- budgets` and collects its readings. Its process group is always
 * terminated afterwards, so that it cannot disturb the next command.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../base/index.ts'
import { readingsVariable } from '../harness/budget.ts'
import type { Reading } from '../harness/budget.ts'
import type { Outcome } from './verdicts.ts'

/** How long processes get to shut down before they are killed. */
const graceMs = 12_000

export interface CommandOptions {
  /** The path prefix of the `.log` and `.readings` files. */
  readonly path: string
  readonly environment?: NodeJS.ProcessEnv
  /** Ends the command. */
  readonly signal: AbortSignal
}

/** Resolves with the command's readings and duration. Its output goes to the log file. */
export async function runCommand(
  [program = '', ...args]: readonly string[],
  { path, signal, environment }: CommandOptions,
): Promise<Outcome & { readonly seconds: number }> {
  const [logPath, readingsPath] = [`${path}.log`, `${path}.readings`]
  writeFileSync(readingsPath, '')
  const log = openSync(logPath, 'w')
  const env = { ...process.env, ...environment, [readingsVariable]: readingsPath, SKIP_BUILD: '1' }
  const startMs = performance.now()
  const child = spawn(program, args, { env, stdio: ['ignore', log, log], detached: true })
  closeSync(log)
  const ending = await once(child, 'exit', { signal }).then(
    ([code, killer]) => (code === 0 ? undefined : `ended with ${String(killer ?? code)}`),
    (error: unknown) => (signal.aborted ? 'was cut off' : messageOf(error)),
  )
  const seconds = (performance.now() - startMs) / 1000
  if (child.pid !== undefined) await endGroup(child.pid)
  const lines = readFileSync(readingsPath, 'utf8').split('\n').slice(0, -1)
  const readings = lines.map((line) => JSON.parse(line) as Reading)
  return { readings, seconds, ...(ending === undefined ? {} : { failure: `${ending}: see ${logPath}` }) }
}

/** Terminates the process group of `leader`. */
async function endGroup(leader: number): Promise<void> {
  const reaches = (signal: NodeJS.Signals | 0): boolean => {
    try {
      return process.kill(-leader, signal)
    } catch {
      return false
    }
  }
  if (!reaches('SIGTERM')) return
  const untilMs = performance.now() + graceMs
  while (reaches(0) && performance.now() < untilMs) await sleep(50)
  reaches('SIGKILL')
}
