/** Runs a command that measures, so that whatever becomes of it, nothing of it is left and the next one can run. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../base/index.ts'
import { readingsVariable } from '../harness/budget.ts'
import type { Reading } from '../harness/budget.ts'
import type { Outcome } from './judge.ts'

/** How long processes may take to end in order. */
const graceMs = 12_000

export interface CommandOptions {
  /** Files with this path and the endings `.log` and `.readings` are made. */
  readonly path: string
  readonly environment?: NodeJS.ProcessEnv
  /** Ends the command. */
  readonly signal: AbortSignal
}

/** Resolves with what it has recorded and how long it took. Its output goes to the log. */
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

/** Ends the process group that was begun by `leader`. */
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
