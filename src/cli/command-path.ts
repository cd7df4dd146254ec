/**
 * Finds the subcommand in the CLI's arguments before commander parses them, and moves leading shared options after it.
 */
import type { Command } from 'commander'
import { commonOptions, wordsOf } from './help.ts'

type Words = readonly string[]

/** The options before the first word, each with its value. All shared options have one. */
export function leadingOptions(args: Words): Words[] {
  const [first = ''] = args
  if (!first.startsWith('-')) return []
  const length = /^(?:-\w|--[\w-]+)$/.test(first) && !/^--(no-)?verify$/.test(first) ? 2 : 1
  return [args.slice(0, length), ...leadingOptions(args.slice(length))]
}

/** The command that the arguments lead to. */
export function commandOf(args: Words, group: Command): Command {
  const [name, ...more] = args.slice(leadingOptions(args).flat().length)
  const found = group.commands.find((command) => command.name() === name)
  return found === undefined ? group : commandOf(more, found)
}

/** Whether the command has this flag as a shared option, and not with a meaning of its own. */
export function isShared(command: Command, flag: string): boolean {
  return command.options.some((one) => [one.long, one.short].includes(flag) && one.helpGroupHeading === commonOptions)
}

/**
 * Moves shared options from before the subcommand to after it. They cannot all be declared on the root, because
 * `--data-dir` has another meaning for servers.
 */
export function withOptionsBehind(args: Words, root: Command): Words {
  const leading = leadingOptions(args)
  const command = commandOf(args, root)
  const words = wordsOf(command)
  const rest = args.slice(leading.flat().length)
  const isPlain = words.every((word, at) => rest[at] === word)
  const areShared = leading.every(([flag = '']) => isShared(command, flag.split('=', 1)[0] ?? ''))
  return isPlain && areShared ? [...words, ...leading.flat(), ...rest.slice(words.length)] : args
}

/**
 * Turns a bare `config cluster` into `config cluster get`. Commander's own default command would also receive every
 * misspelt verb.
 */
export function withDefaultVerb(args: readonly string[], root: Command): readonly string[] {
  if (wordsOf(commandOf(args, root)).join(' ') !== 'config cluster') return args
  const afterWord = (words: readonly string[]): readonly string[] =>
    words.slice(leadingOptions(words).flat().length + 1)
  const rest = afterWord(afterWord(args))
  const isBare = leadingOptions(rest).flat().length === rest.length && !rest.includes('--help') && !rest.includes('-h')
  return isBare ? args.toSpliced(args.length - rest.length, 0, 'get') : args
}
