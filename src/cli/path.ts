/** Finds the command in a command line before it is parsed. */
import type { Command } from 'commander'
import { commonOptions, wordsOf } from './help.ts'

type Words = readonly string[]

/** The options before the first word, each with its value. All shared options have one. */
export function leadingOptions(args: Words): Words[] {
  const [first = ''] = args
  if (!first.startsWith('-')) return []
  const length = /^(?:-\w|--[\w-]+)$/.test(first) ? 2 : 1
  return [args.slice(0, length), ...leadingOptions(args.slice(length))]
}

/** The command that the arguments lead to. */
export function commandOf(args: Words, group: Command): Command {
  const [name, ...more] = args.slice(leadingOptions(args).flat().length)
  const found = group.commands.find((command) => command.name() === name)
  return found === undefined ? group : commandOf(more, found)
}

/** Whether a command has this flag in the meaning that it has for all commands. */
export function isShared(command: Command, flag: string): boolean {
  return command.options.some((one) => [one.long, one.short].includes(flag) && one.helpGroupHeading === commonOptions)
}

/** Moves shared options from before a command behind it. The root can't have them all: `--data-dir` means something else to servers. */
export function withOptionsBehind(args: Words, root: Command): Words {
  const leading = leadingOptions(args)
  const command = commandOf(args, root)
  const words = wordsOf(command)
  const rest = args.slice(leading.flat().length)
  const isPlain = words.every((word, at) => rest[at] === word)
  const areShared = leading.every(([flag = '']) => isShared(command, flag.split('=', 1)[0] ?? ''))
  return isPlain && areShared ? [...words, ...leading.flat(), ...rest.slice(words.length)] : args
}
