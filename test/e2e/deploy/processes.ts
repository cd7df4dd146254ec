/**
 * Starts child processes for the `deploy` scenario. Each gets exactly the given environment, and none outlives the
 * script.
 */
import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { request } from 'node:https'
import type { RequestOptions } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { atExit, expect, root, until } from '../harness/index.ts'
import type { CliRun, Exit } from '../harness/index.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface Launch {
  readonly words: readonly string[]
  readonly env?: Environment
  readonly cwd?: string
}

/** The path of a file of docs/deploy. */
export const deployFile = (path: string): string => join(root, 'docs/deploy', path)

export const hasProgram = (name: string): boolean => spawnSync('sh', ['-c', 'command -v "$0"', name]).status === 0

/** Runs a program to its end. */
export function runToExit({ words: [file = '', ...args], env, cwd }: Launch): Promise<CliRun> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, { env, cwd, stdio: ['ignore', 'pipe', 'pipe'], timeout: 180_000 })
    const forget = atExit(() => void child.kill('SIGKILL'))
    const streams = Promise.all([text(child.stdout), text(child.stderr)])
    child.once('error', reject)
    child.once('close', (code) => {
      forget()
      streams.then(([out, err]) => resolve({ code, out, err }), reject)
    })
  })
}

/** The output of a program that must succeed. */
export async function output(launch: Launch): Promise<string> {
  const { code, out, err } = await runToExit(launch)
  expect(code === 0, `${launch.words.join(' ')} ended with ${code}:\n${out}${err}`)
  return out.trim()
}

/** A program that runs until it is stopped. It writes into a file, which its children may keep open. */
export class RunningProcess {
  exit: Exit | undefined
  private readonly child: ChildProcess
  private readonly logPath: string

  constructor({ words: [file = '', ...args], env, cwd }: Launch, logPath: string) {
    const log = openSync(logPath, 'w')
    this.logPath = logPath
    this.child = spawn(file, args, { env, cwd, stdio: ['ignore', log, log] })
    closeSync(log)
    const forget = atExit(() => void this.child.kill('SIGKILL'))
    this.child.once('exit', (code, signal) => {
      this.exit = { code, signal }
      forget()
    })
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  get log(): string {
    return readFileSync(this.logPath, 'utf8')
  }

  /** Waits for a condition that this program should cause. Fails at once if the program exits first. */
  async until<T>(what: string, look: () => Promise<T | undefined | false> | T | undefined | false): Promise<T> {
    const why = (): string => this.log.split('\n').slice(-12).join('\n')
    const wrapped = async (): Promise<readonly T[] | undefined> => {
      const isOver = this.exit !== undefined
      const found = await (isOver ? (async () => look())().catch(() => undefined) : look())
      return found !== undefined && found !== false ? [found] : isOver ? [] : undefined
    }
    const [found] = await until(what, wrapped, { timeoutMs: 90_000, why })
    expect(found !== undefined, () => `it ended with ${JSON.stringify(this.exit)} before ${what}:\n${why()}`)
    return found
  }

  ended(): Promise<Exit> {
    return this.until('it ends', () => this.exit)
  }

  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<Exit> {
    this.child.kill(signal)
    return this.ended()
  }
}

/** Status and body of a request to this machine. Any certificate will do, unless `ca` is given. */
export function overTls(port: number, path: string, more: RequestOptions = {}): Promise<readonly [number, string]> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path, agent: false, rejectUnauthorized: 'ca' in more, ...more }
    request({ ...options, signal: AbortSignal.timeout(5_000) }, (response) => {
      text(response).then((body) => resolve([response.statusCode ?? 0, body]), reject)
    })
      .on('error', reject)
      .end()
  })
}
