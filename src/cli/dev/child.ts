/**
 * One server process of a development cluster.
 *
 * The server runs in a process group of its own, so that Ctrl-C reaches only the parent, which then stops all servers in order.
 * The server's standard input is a pipe that nobody writes to. When the parent ends, for whatever reason, the pipe closes and the
 * server stops by itself.
 */
import { spawn } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { createInterface } from 'node:readline'
import { prettyLine } from '../../server/index.ts'
import { serverEnvironment, serverFlags } from '../node-flags.ts'

/** How to start a child. */
export interface ChildOptions {
  readonly name: string
  readonly mainPath: string
  readonly args: readonly string[]
  readonly restartArgs: readonly string[]
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The file for everything that the child writes. */
  readonly logPath: string
  readonly colors: boolean
  /** Called with each line that a person should see: warnings, errors, and all lines that are not log lines. */
  readonly onProblem: (line: string) => void
}

/** How a child ended. */
export interface ChildEnd {
  readonly code: number | null
  readonly signal: string | null
}

/** A running server process. */
export interface Child {
  readonly name: string
  readonly pid: number
  /** The command line that starts the same server by hand. It needs a standard input that ends with the cluster. */
  readonly restartArgs: readonly string[]
  readonly ended: Promise<ChildEnd>
  /** Asks the server to stop without a leadership transfer, because the other servers stop as well. */
  stop(): void
  /** Ends the process at once. */
  kill(): void
}

/** Starts a server. */
export function startChild(options: ChildOptions): Child {
  const { name, mainPath, args, environment, logPath, colors, onProblem } = options
  const child = spawn(process.execPath, [...serverFlags, mainPath, 'server', ...args], {
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: true,
    env: serverEnvironment(withoutSettings(environment)),
  })
  const log = createWriteStream(logPath, { flags: 'a' })
  log.on('error', () => {})
  child.stdin.on('error', () => {})
  const lines = createInterface({ input: child.stderr, crlfDelay: Number.POSITIVE_INFINITY })
  lines.on('line', (line) => {
    log.write(`${line}\n`)
    if (isProblemLine(line)) onProblem(prettyLine(line, colors).trimEnd())
  })
  // A server logs to standard error, so these lines are the output of its programs.
  createInterface({ input: child.stdout, crlfDelay: Number.POSITIVE_INFINITY }).on('line', (line) => {
    log.write(`${line}\n`)
    onProblem(line)
  })
  const ended = new Promise<ChildEnd>((resolve) => {
    child.once('error', (error) => {
      onProblem(error.message)
      resolve({ code: null, signal: null })
    })
    child.once('close', (code, signal) => {
      log.end()
      resolve({ code, signal })
    })
  })
  return {
    name,
    pid: child.pid ?? 0,
    restartArgs: options.restartArgs,
    ended,
    stop: () => void child.stdin.end(),
    kill: () => void child.kill('SIGKILL'),
  }
}

/**
 * Returns the environment without the NITROSTATE_* variables and systemd's NOTIFY_SOCKET. They are meant for the
 * process that the user started, not for its children.
 */
export function withoutSettings(
  environment: Readonly<Record<string, string | undefined>>,
): Record<string, string | undefined> {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !/^(?:NITROSTATE_|NOTIFY_SOCKET$)/.test(name)),
  )
}

function isProblemLine(line: string): boolean {
  return !/^\{"level":"(?:debug|info)"/.test(line)
}
