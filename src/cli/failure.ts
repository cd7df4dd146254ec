/** The one form of a failure: `error: CODE: what happened`, and below it `hint: what to do next`, which names a command. */
import { isNitroError, messageOf, type NitroError } from '../../base/index.ts'
import { documentKinds } from '../../execution/index.ts'
import { asTyped, namesCommand, withoutNames } from '../server/index.ts'
import { advice, lists, seeHelp } from './advice.ts'
import { escapeText } from './bytes-text.ts'
import { note, type CliContext } from './context.ts'
import { drawHint, drawMessage, packageHint } from './draw-advice.ts'
import { ExitWith } from './exit-codes.ts'
import { shortMessage } from './unreachable.ts'

const ownHints = new WeakMap<Error, string>()

/** Gives an error another hint than that of its code, for a command that knows more. */
export function withHint<T extends Error>(error: T, hint: string): T {
  ownHints.set(error, hint)
  return error
}

/** The line with advice. Command lines in it begin with `"nitrostate `, and are shown as the person types them. */
export function hintLine(hint: string, invocation: string): string {
  return `hint: ${asTyped(hint, invocation)}\n`
}

/** Gives the commands about services in a hint the namespace that was typed. */
export function inNamespace(hint: string, namespace: string | undefined): string {
  const aboutServices = /"nitrostate (?=(?:services|logs|call|service (?!host|namespace|runner))(?![^"]*--namespace))/g
  return namespace === undefined ? hint : hint.replaceAll(aboutServices, `"nitrostate --namespace ${namespace} `)
}

/** For a command that words its failure itself: tells it, and gives what ends the command. */
export async function failed(context: CliContext, exitCode: number, message: string, hint: string): Promise<ExitWith> {
  await note(context, `error: ${escapeText(message)}\n${hintLine(escapeText(hint), context.invocation).trimEnd()}`)
  return new ExitWith(exitCode)
}

/** What is known of the command line that has failed. */
export interface Occasion {
  /** The words of its command, such as `member add`. */
  readonly words?: readonly string[]
  /** Advice that follows from what was typed. It comes before that of the error's code. */
  readonly hint?: string | undefined
  /** What was typed as `--namespace`. */
  readonly namespace?: string | undefined
  /** The whole command line. Messages repeat its words, which must not pass for advice. */
  readonly args?: readonly string[]
}

/** The lines for an error. */
export function errorText(
  error: unknown,
  invocation = 'nitrostate',
  { words = [], hint, namespace, args = [] }: Occasion = {},
): string {
  const general = (text: string): string => text.replace('COMMAND --help', [...words, '--help'].join(' '))
  const given = error instanceof Error ? ownHints.get(error) : undefined
  if (!isNitroError(error))
    return `error: ${escapeText(messageOf(error))}\n${hintLine(given ?? general(seeHelp), invocation)}`
  const own = given ?? packageHint(error)
  const whole = escapeText(withFlag(error, words) ?? drawMessage(error) ?? shortMessage(error))
  const isQuoting = args.some((word) => word.includes('nitrostate '))
  const [message, remedy] = isQuoting ? [whole] : withoutRemedy(whole, error)
  const happened = error.executed === 'maybe' && error.code === 'Timeout' ? ' (it may still happen)' : ''
  const lines = error.code === 'BuildFailed' || error.code === 'ReleaseFailed' ? lastLines(error.details['lines']) : ''
  const head = `error: ${error.code}: ${isQuoting ? message : asTyped(message, invocation)}${happened}\n${lines}`
  // Advice in the middle of a message stays there, and gets no rival.
  if (own === undefined && remedy === undefined && !isQuoting && namesCommand(message)) return head
  const next = own ?? remedy ?? hint ?? drawHint(error, words) ?? general(adviceOf(error, words))
  return head + hintLine(inNamespace(next, namespace), invocation)
}

/** Messages are for programs, too, so some end with their own advice. That part, from the last `;` or `:` before a command, is the hint. */
function withoutRemedy(message: string, error: NitroError): readonly [message: string, remedy?: string] {
  const ours = withoutNames(message)
  const at = ours.search(/"nitrostate [a-z-]|(?<=: )(?:npx )?nitrostate [a-z]/)
  // With many endpoints, each has a reason of its own.
  if (at < 0 || !namesCommand(message) || Array.isArray(error.details['endpoints'])) return [message]
  const semicolon = ours.lastIndexOf('; ', at)
  const cut = semicolon < 0 ? ours.lastIndexOf(': ', at) : semicolon
  return cut < 0 ? [message] : [message.slice(0, cut), message.slice(cut + 2)]
}

/** The built-in programs that come with a flag: what people call them, and what a member needs besides its release. */
const flagged: ReadonlyMap<string, readonly [what: string, flag: number, needs?: string]> = new Map([
  ['streams', ['streams', 5]],
  ['draws', ['draws', 6]],
  ['modules', ['deployed programs', 8, ' with WebAssembly and']],
])

/** An older node answers with code and details only, and the usual words for this code are about programs of the user. */
function withFlag({ code, details }: NitroError, words: readonly string[]): string | undefined {
  // The first release answers with the name by which a built-in was called.
  const program = typeof details['program'] === 'string' ? details['program'].replace(/^nitro /, '') : ''
  const [what, flag, needs = ''] = flagged.get(program) ?? []
  if (code !== 'UnknownProgram' || what === undefined) return undefined
  // Only a call can have asked for a program of the user, which may have such a name.
  if (words.includes('call') && program === details['program']) return undefined
  return (
    `${what} are not in force yet: every member must run a release that has them,${needs} without --flags-up-to; ` +
    `"nitrostate status" shows who lacks flag ${flag}`
  )
}

function adviceOf({ code, details }: NitroError, words: readonly string[]): string {
  if (code === 'UnsupportedFormat' && details['kind'] === documentKinds.yjs)
    return 'see "nitrostate gateway yjs --help"'
  const found = words.map((_word, at) => lists[words.slice(0, at + 1).join(' ')]).findLast((one) => one !== undefined)
  return code === 'NotFound' && found !== undefined ? `see "nitrostate ${found}"` : advice[code]
}

/** The last lines that a program has written, set off from our own. */
export function lastLines(lines: unknown): string {
  return Array.isArray(lines)
    ? lines.map((line) => `  | ${escapeText(String(line).replaceAll('\t', '  '))}\n`).join('')
    : ''
}
