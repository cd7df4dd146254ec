/** Advice after the message about an invalid or refused command line: the intended command, where to find it, or who can allow it. */
import { type Command, CommanderError } from 'commander'
import { isNitroError } from '../../base/index.ts'
import { shellLine } from '../server/index.ts'
import { permissionHint } from './denied.ts'
import { errorText, hintLine } from './failure.ts'
import { habitOf } from './habits.ts'
import { wordsOf } from './help.ts'
import { commandOf } from './path.ts'

/** Mistakes that a habit from another program may explain. */
const unknownWords: ReadonlySet<string> = new Set([
  'commander.unknownCommand',
  'commander.unknownOption',
  'commander.excessArguments',
  'commander.optionMissingArgument',
  'commander.missingArgument',
])

/** What standard error gets for a command line that has failed. Commander has written its own messages already. */
export function failureText(args: readonly string[], root: Command, error: unknown, invocation: string): string {
  const command = commandOf(args, root)
  const words = wordsOf(command)
  const isUsage = error instanceof CommanderError
  const habit =
    (isUsage && unknownWords.has(error.code)) || isNitroError(error, 'InvalidArgument') ? habitOf(args) : undefined
  const line = habit ?? (isUsage && error.code === 'commander.unknownCommand' ? withOwnVerb(args, root) : undefined)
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
  if (meant !== undefined) return `hint: ${meant}\n`
  // A group without a command has printed its help.
  return error.code === 'commander.help'
    ? ''
    : hintLine(`see "nitrostate ${[...words, '--help'].join(' ')}"`, invocation)
}

/** Words for one thing. A group has at most one of each row: data is deleted, and what runs or takes part is removed. */
export const verbs: readonly (readonly string[])[] = [
  ['list', 'ls'],
  ['add', 'create'],
  ['get', 'show'],
  ['delete', 'remove', 'del', 'rm'],
]

/** `member ls` as `member list`. */
function withOwnVerb(args: readonly string[], root: Command): readonly string[] | undefined {
  const group = commandOf(args, root)
  const at = args.indexOf(group.name()) + 1
  const same = verbs.find((words) => words.includes(args[at] ?? ''))
  const verb = group.commands.find((one) => same?.includes(one.name()))
  return group === root || verb === undefined ? undefined : args.with(at, verb.name())
}

/**
 * The text of a commander error, without its guess of a similarly spelt word if there is an equivalent command, or if the guess begins with
 * other letters: a slip of the fingers leaves most of the word.
 */
export function withoutGuess(text: string, args: readonly string[]): string {
  const [, typed = '', guess = ''] = /'-{0,2}([^']+)'\n\(Did you mean (?:one of )?-{0,2}([\w-]+)/.exec(text) ?? []
  const isSlip = guess.includes(typed) || typed.slice(0, 2).toLowerCase().includes(guess.charAt(0))
  return isSlip && habitOf(args) === undefined && !verbs.flat().includes(typed)
    ? text
    : text.replace(/\n\(Did you mean .*\)/, '')
}
