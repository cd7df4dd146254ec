/**
 * Parses the command lines of development scripts, such as the benchmarks. A script's header comment is its `--help`
 * text.
 */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import type { ParseArgsConfig } from 'node:util'

/**
 * Prints a script's help and exits if the arguments include `--help` or `-h`. `script` is its path from the project's
 * top folder.
 */
export function handleHelp(script: string, args: readonly string[] = process.argv.slice(2)): void {
  if (!args.includes('--help') && !args.includes('-h')) return
  process.stdout.write(helpOf(readFileSync(script, 'utf8')))
  process.exit(0)
}

/** Like `parseArgs`, but handles `--help`. For an invalid command line it prints one line and exits with code 2. */
export function scriptArgs<T extends ParseArgsConfig>(script: string, config: T): ReturnType<typeof parseArgs<T>> {
  handleHelp(script)
  try {
    return parseArgs(config)
  } catch (error) {
    const wrong = usageErrorOf(error)
    if (wrong === undefined) throw error
    return refuse(wrong)
  }
}

/** Returns the protocol that `--consensus` names. For any other word it prints one line and exits with code 2. */
export function consensusOf(word: string): 'raft' | 'bft' {
  return word === 'raft' || word === 'bft' ? word : refuse(`--consensus takes raft or bft, not '${word}'`)
}

/** Prints one line about a wrong command line, and exits with code 2. */
export function refuse(reason: string): never {
  process.stderr.write(`${reason}; see --help\n`)
  process.exit(2)
}

/** Returns the first sentence of a `parseArgs` error, or undefined for any other error. */
export function usageErrorOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error) || !String(error.code).startsWith('ERR_PARSE_ARGS'))
    return undefined
  return error.message.split(/\.(?:\s|$)/, 1)[0]
}

/** The text of the first comment of a source. */
export function helpOf(source: string): string {
  const [, comment = ''] = /^\/\*\*\s*(.*?)\s*\*\//s.exec(source) ?? []
  const lines = comment.split('\n').map((line) => line.replace(/^ ?\* ?/, ''))
  return `${lines.filter((line) => line !== '```').join('\n')}\n`
}
