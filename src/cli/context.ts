/**
 * `CliContext`, through which CLI commands reach the outside world: standard streams, environment, time and
 * connections. Tests provide a fake one.
 */
import type { Clock, Random, Scheduler } from '../../base/index.ts'
import type { Transport } from '../../net/index.ts'
import type { Client, ConnectOptions } from '../client/index.ts'
import { decodeInput } from '../text/index.ts'
import type { ChildRun } from './child.ts'
import type { Obstacle } from './runnable.ts'

/** A stream that commands write to. */
export interface OutputStream {
  readonly isTerminal: boolean
  /** Width of the terminal in cells; undefined if the stream is not a terminal. */
  readonly columns: number | undefined
  /** Resolves when more may be written, so that large outputs do not pile up in memory. */
  write(chunk: string | Uint8Array): Promise<void>
}

/** Standard input. */
export interface InputStream {
  readonly isTerminal: boolean
  chunks(): AsyncIterable<Uint8Array>
  /**
   * For a terminal: yields each key as it is pressed, including Ctrl-C. Echo is off from the call until the iteration
   * ends.
   */
  keys(): AsyncIterable<Uint8Array>
}

/** Everything that a command may use. */
export interface CliContext {
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Only for data. */
  readonly stdout: OutputStream
  /** For notes, progress and errors. */
  readonly stderr: OutputStream
  readonly stdin: InputStream
  readonly colors: boolean
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** Path of the executable script, for commands that start servers. */
  readonly mainPath: string
  /** How the user invokes this program, such as `npx nitrostate`. Used in hints and suggested commands. */
  readonly invocation: string
  /** The directory in which `invocation` works; undefined if it works everywhere. */
  readonly invokedFrom: string | undefined
  connect(options: ConnectOptions): Promise<Client>
  /** Replaces real sockets for the links of a mesh. */
  readonly transport?: Transport
  /** The reason why a command can't be run; undefined if nothing seems to prevent it. */
  obstacleOf(command: string): Obstacle | undefined
  /** Runs another program to its end and resolves with its exit code. */
  runChild(run: ChildRun): Promise<number>
  /** Calls `listener` on Ctrl-C or a termination signal. Returns a function that removes the listener. */
  onInterrupt(listener: (signal: string) => void): () => void
  /** Sends a signal to the command's process, if it has one of its own. */
  raise?(signal: string): void
}

/** Writes a message for the user to standard error. */
export async function note(context: CliContext, line: string): Promise<void> {
  await context.stderr.write(`${line}\n`)
}

/** Reads the whole standard input. */
export async function readInput(input: InputStream): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  for await (const chunk of input.chunks()) chunks.push(chunk)
  return Buffer.concat(chunks)
}

/** Reads the whole standard input as text. Throws `InvalidArgument` if it is not text. */
export async function readText(input: InputStream): Promise<string> {
  return decodeInput(await readInput(input), 'standard input')
}
