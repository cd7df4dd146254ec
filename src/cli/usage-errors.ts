/**
 * Chooses the hint that the CLI prints after an invalid or refused command line: the command that was probably meant,
 * the relevant help page, or how to grant the permission.
 */
import { type Command, CommanderError } from 'commander'
import { isNitroError } from '../../base/index.ts'
import { shellLine } from '../server/index.ts'
import { permissionHint } from './permission-hint.ts'
import { etcdFlagHints } from './etcd-flags.ts'
import { errorText, hintLine } from './failure.ts'
import { runFlagHints } from './run/mistakes.ts'
import { suggestionFor } from './suggestions.ts'
import { wordsOf } from './help.ts'
import { commandOf } from './command-path.ts'

/** Commander errors that may come from typing another tool's syntax. */
const unknownWords: ReadonlySet<string> = new Set([
  'commander.unknownCommand',
  'commander.unknownOption',
  'commander.excessArguments',
  'commander.optionMissingArgument',
  'commander.missingArgument',
])

/** Returns the text for standard error after a failed command line. Commander has already written its own messages. */
export function failureText(args: readonly string[], root: Command, error: unknown, invocation: string): string {
  const command = commandOf(args, root)
  const words = wordsOf(command)
  const isUsage = error instanceof CommanderError
  const suggestion =
    (isUsage && unknownWords.has(error.code)) || isNitroError(error, 'InvalidArgument')
      ? suggestionFor(args)
      : undefined
  const line =
    suggestion ?? (isUsage && error.code === 'commander.unknownCommand' ? withOwnVerb(args, root) : undefined)
  const meant = line && `${invocation} ${shellLine(line)}`
  if (!isUsage) {
    const hint = isNitroError(error, 'PermissionDenied') ? permissionHint(args, error.details) : meant
    return errorText(error, invocation, {
      args,
      words,
      hint,
      namespace: command.opts<{ readonly namespace?: string }>().namespace,
    })
  }
  const hints = foreignFlagHints(command, args)
  if (hints.length > 0) return hints.map((hint) => hintLine(hint, invocation)).join('')
  if (meant !== undefined) return `hint: ${meant}\n`
  // A group without a command has printed its help.
  return error.code === 'commander.help'
    ? ''
    : hintLine(`see "nitrostate ${[...words, '--help'].join(' ')}"`, invocation)
}

function foreignFlagHints(command: Command, args: readonly string[]): readonly string[] {
  if (['run', 'service update'].includes(wordsOf(command).join(' '))) return runFlagHints(args)
  return ['server', 'dev', 'restore'].includes(command.name()) ? etcdFlagHints(args) : []
}

/**
 * Sets of synonymous verbs. A command group uses at most one from each set: `delete` for data, and `remove` for things
 * that run or take part, such as services and members.
 */
export const verbs: readonly (readonly string[])[] = [
  ['list', 'ls'],
  ['add', 'create'],
  ['get', 'show'],
  ['delete', 'remove', 'del', 'rm'],
]

/** Replaces a synonym with the group's own verb, such as `member ls` with `member list`. */
function withOwnVerb(args: readonly string[], root: Command): readonly string[] | undefined {
  const group = commandOf(args, root)
  const at = args.indexOf(group.name()) + 1
  const same = verbs.find((words) => words.includes(args[at] ?? ''))
  const verb = group.commands.find((one) => same?.includes(one.name()))
  return group === root || verb === undefined ? undefined : args.with(at, verb.name())
}

/**
 * Removes commander's "Did you mean" from an error if we have a better suggestion, or if its guess begins with
 * different letters, since a typo leaves most of the word intact.
 */
export function withoutGuess(text: string, args: readonly string[]): string {
  const [, typed = '', guess = ''] = /'-{0,2}([^']+)'\n\(Did you mean (?:one of )?-{0,2}([\w-]+)/.exec(text) ?? []
  const isTypo = guess.includes(typed) || typed.slice(0, 2).toLowerCase().includes(guess.charAt(0))
  return isTypo &&
    suggestionFor(args) === undefined &&
    !verbs.flat().includes(typed) &&
    etcdFlagHints([`--${typed}`]).length === 0
    ? text
    : text.replace(/\n\(Did you mean .*\)/, '')
}
