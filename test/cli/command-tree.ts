/** The tree of all CLI commands, for tests that check a rule on every command. */
import type { Command } from 'commander'
import { wordsOf } from '../../src/cli/help.ts'
import { buildProgram } from '../../src/cli/program.ts'
import { cliHarness } from './harness.ts'

export const root = await buildProgram(cliHarness().context, 0, () => true)

const below = (command: Command): Command[] =>
  command.commands.filter((one) => one.name() !== '__complete').flatMap((one) => [one, ...below(one)])

/** Groups and commands by their full names, in the order of the help text. */
export const commands: ReadonlyMap<string, Command> = new Map(below(root).map((one) => [wordsOf(one).join(' '), one]))

/** The leaf commands, without groups. */
export const actions: ReadonlyMap<string, Command> = new Map(
  [...commands].filter(([, command]) => command.commands.length === 0),
)

/**
 * Returns the unknown commands and flags in a command line (given without `nitrostate`). A word in capitals is a
 * wildcard.
 */
export function mistakesIn(line: string): string[] {
  const words = (line.split(' -- ')[0] ?? '').split(' ').filter((word) => word !== '')
  let command = root
  for (const word of words) {
    if (command.commands.length === 0 || !/^[a-z]/.test(word)) break
    const next = command.commands.find((one) => one.name() === word)
    if (next === undefined) return [`"${line}": there is no command ${word}`]
    command = next
  }
  // If the subcommand is a placeholder, its flags are unknown.
  if (command !== root && command.commands.length > 0 && words.includes('ANY')) return []
  const known = ['--help', '--version', ...command.options.flatMap(({ short, long }) => [short, long])]
  const flags = words.flatMap((word) => /^--?[a-z][a-z-]*/.exec(word) ?? [])
  return flags.filter((flag) => !known.includes(flag)).map((flag) => `"${line}": there is no flag ${flag}`)
}
