/** Advice after the message about an invalid or refused command line: the intended command, where to find it, or who can allow it. */
import { type Command, CommanderError } from 'commander'
import { isNitroError } from '../../base/index.ts'
import { permissionHint } from './denied.ts'
import { errorText, hintLine } from './failure.ts'
import { habitOf } from './habits.ts'
import { shellLine } from './shell.ts'

/** Mistakes that a habit from another program may explain. */
const unknownWords: ReadonlySet<string> = new Set([
  ...['commander.unknownCommand', 'commander.unknownOption', 'commander.excessArguments'],
  ...['commander.optionMissingArgument', 'commander.missingArgument'],
])

/** What standard error gets for a command line that has failed. Commander has written its own messages already. */
export function failureText(args: readonly string[], root: Command, error: unknown, invocation: string): string {
  const words = pathOf(args, root)
  const isUsage = error instanceof CommanderError
  const habit =
    (isUsage && unknownWords.has(error.code)) || isNitroError(error, 'InvalidArgument') ? habitOf(args) : undefined
  const meant = habit && `${invocation} ${shellLine(habit)}`
  if (!isUsage) {
    const hint = isNitroError(error, 'PermissionDenied') ? permissionHint(args, error.details) : meant
    return errorText(error, invocation, { words, hint })
  }
  if (meant !== undefined) return `hint: ${meant}\n`
  // A group without a command has printed its help.
  return error.code === 'commander.help'
    ? ''
    : hintLine(`see "nitrostate ${[...words, '--help'].join(' ')}"`, invocation)
}

/**
 * The text of a commander error, without its guess of a similarly spelt word if there is an equivalent command, or if the guess begins with
 * other letters: a slip of the fingers leaves most of the word.
 */
export function withoutGuess(text: string, args: readonly string[]): string {
  const [, typed = '', guess = ''] = /'-{0,2}([^']+)'\n\(Did you mean (?:one of )?-{0,2}([\w-]+)/.exec(text) ?? []
  const isSlip = guess.includes(typed) || typed.slice(0, 2).toLowerCase().includes(guess.charAt(0))
  return isSlip && habitOf(args) === undefined ? text : text.replace(/\n\(Did you mean .*\)/, '')
}

/** The names of the command that the arguments lead to. Each shared option before a name has a value. */
function pathOf(args: readonly string[], root: Command): readonly string[] {
  const [name = '', ...more] = args
  if (root.commands.length > 0 && name.startsWith('-'))
    return pathOf(more.slice(/^(?:-\w|--[\w-]+)$/.test(name) ? 1 : 0), root)
  const found = root.commands.find((command) => command.name() === name)
  return found === undefined ? [] : [found.name(), ...pathOf(more, found)]
}
