/**
 * Supports CLI commands that run a child process, such as `lock` and `watch`: the options of the child, and splitting
 * off its command line after `--`.
 */
import type { Command } from 'commander'

/** How a child process is started. */
export interface ChildRun {
  readonly command: string
  readonly args: readonly string[]
  /** Variables in addition to the environment of this process. */
  readonly environment: Readonly<Record<string, string>>
  /** The whole standard input of the child. */
  readonly input: Uint8Array
  /** Whether the child reads the standard input of this process instead of `input`. */
  readonly sharesInput?: boolean
  /** When `signal` aborts, the child gets SIGTERM, and SIGKILL if it still runs after `killAfterMs` milliseconds. */
  readonly stop?: { readonly signal: AbortSignal; readonly killAfterMs: number }
}

/** How many words of a command line follow `--`. */
export function wordsAfterDashes(args: readonly string[]): number {
  const at = args.indexOf('--')
  return at < 0 ? 0 : args.length - at - 1
}

/** Splits the operands of a command into its own operands and the child's command line, which is the last `childWords` words. */
export function splitOperands(command: Command, childWords: number): readonly [own: string[], child: string[]] {
  const at = command.args.length - childWords
  return [command.args.slice(0, at), command.args.slice(at)]
}
