/**
 * Formats the CLI's errors. Each has a line `error: CODE: what happened`, followed by `hint: what to do next`, which
 * names a command.
 */
import { isError, isNitroError, messageOf, type NitroError } from '../../base/index.ts'
import { documentKinds } from '../../execution/index.ts'
import { asTyped, namesCommand, withoutNames } from '../server/index.ts'
import {
  archiveHints,
  defaultHints,
  listCommands,
  operatorKeyHint,
  proposalHint,
  refusedOrderHint,
  seeHelp,
  notReadyHint,
  unknownKeyHint,
} from './hints.ts'
import { escapeText } from './bytes-text.ts'
import { note, type CliContext } from './context.ts'
import { drawHint, drawMessage } from './draw-hints.ts'
import { ExitWith } from './exit-codes.ts'
import { shortMessage } from './unreachable.ts'

const ownHints = new WeakMap<Error, string>()

/** Attaches a hint to an error, which overrides the default hint of its code. */
export function withHint<T extends Error>(error: T, hint: string): T {
  ownHints.set(error, hint)
  return error
}

/** Returns the hint that {@link withHint} has attached. */
export function hintOf(error: Error): string | undefined {
  return ownHints.get(error)
}

/**
 * Formats the hint line. Commands in the hint begin with `"nitrostate `, which is replaced with the user's actual
 * invocation.
 */
export function hintLine(hint: string, invocation: string): string {
  return `hint: ${asTyped(hint, invocation)}\n`
}

/** Adds the user's `--namespace` to the service commands in a hint. */
export function inNamespace(hint: string, namespace: string | undefined): string {
  const aboutServices = /"nitrostate (?=(?:services|logs|call|service (?!host|namespace|runner))(?![^"]*--namespace))/g
  return namespace === undefined ? hint : hint.replaceAll(aboutServices, `"nitrostate --namespace ${namespace} `)
}

/** Prints a custom error message and hint. Returns the error to throw, which ends the command. */
export async function reportFailure(
  context: CliContext,
  exitCode: number,
  message: string,
  hint: string,
): Promise<ExitWith> {
  await note(context, `error: ${escapeText(message)}\n${hintLine(escapeText(hint), context.invocation).trimEnd()}`)
  return new ExitWith(exitCode)
}

/** Describes the command line that failed. */
export interface FailureContext {
  /** The words of its command, such as `member add`. */
  readonly words?: readonly string[]
  /** A hint derived from the command line. It takes precedence over the default hint of the error's code. */
  readonly hint?: string | undefined
  /** The value of `--namespace`, if given. */
  readonly namespace?: string | undefined
  /** The whole command line. Messages may quote its words, which must not be mistaken for a suggested command. */
  readonly args?: readonly string[]
}

/** The lines for an error. */
export function errorText(
  error: unknown,
  invocation = 'nitrostate',
  { words = [], hint, namespace, args = [] }: FailureContext = {},
): string {
  const general = (text: string): string => text.replace('COMMAND --help', [...words, '--help'].join(' '))
  const own = isError(error) ? ownHints.get(error) : undefined
  if (!isNitroError(error))
    return `error: ${escapeText(messageOf(error))}\n${hintLine(own ?? general(seeHelp), invocation)}`
  const whole = escapeText(drawMessage(error) ?? shortMessage(error))
  const isQuoting = args.some((word) => word.includes('nitrostate '))
  const [message, remedy] = isQuoting ? [whole] : splitHint(whole, error)
  const happened = error.executed === 'maybe' && error.code === 'Timeout' ? ' (it may still happen)' : ''
  const lines = error.code === 'BuildFailed' || error.code === 'ReleaseFailed' ? lastLines(error.details['lines']) : ''
  const head = `error: ${error.code}: ${isQuoting ? message : asTyped(message, invocation)}${happened}\n${lines}`
  // A message that suggests a command in mid-sentence is left as it is, and gets no second hint.
  if (own === undefined && remedy === undefined && !isQuoting && namesCommand(message)) return head
  const next = own ?? remedy ?? hint ?? drawHint(error, words) ?? general(defaultHintOf(error, words))
  return head + hintLine(inNamespace(next, namespace), invocation)
}

/**
 * Splits off the suggestion with which some messages end, since they are also written for API users. The part after the
 * last `;` or `:` before a command becomes the hint.
 */
function splitHint(message: string, error: NitroError): readonly [message: string, remedy?: string] {
  const ours = withoutNames(message)
  const at = ours.search(/"nitrostate [a-z-]|(?<=: )(?:npx )?nitrostate [a-z]/)
  // A message about several endpoints lists a reason for each, and is not split.
  if (at < 0 || !namesCommand(message) || Array.isArray(error.details['endpoints'])) return [message]
  const semicolon = ours.lastIndexOf('; ', at)
  const cut = semicolon < 0 ? ours.lastIndexOf(': ', at) : semicolon
  return cut < 0 ? [message] : [message.slice(0, cut), message.slice(cut + 2)]
}

function defaultHintOf({ code, details }: NitroError, words: readonly string[]): string {
  if (code === 'UnsupportedFormat' && details['kind'] === documentKinds.yjs)
    return 'see "nitrostate gateway yjs --help"'
  if (details['isOrder'] === true) return refusedOrderHint
  if (details['reason'] === 'operator') return operatorKeyHint
  if (details['reason'] === 'operators') return proposalHint
  if (code === 'AuthFailed' && details['reason'] === 'key') return unknownKeyHint
  if (details['isCertificateRefused'] === true) return defaultHints.CertificateInvalid
  // This command has no --timeout.
  if (code === 'Timeout' && words[0] === 'login') return notReadyHint
  if (code === 'Unavailable' && String(details['endpoints']).includes(': EncryptionRequired, '))
    return defaultHints.EncryptionRequired
  const hints = /^snapshot (?:list|merge)$/.test(words.join(' ')) ? { ...defaultHints, ...archiveHints } : defaultHints
  const found = words
    .map((_word, at) => listCommands[words.slice(0, at + 1).join(' ')])
    .findLast((one) => one !== undefined)
  return code === 'NotFound' && found !== undefined ? `see "nitrostate ${found}"` : hints[code]
}

/** Formats the last output lines of a build or service, with a prefix that sets them apart from the CLI's own. */
export function lastLines(lines: unknown): string {
  return Array.isArray(lines)
    ? lines.map((line) => `  | ${escapeText(String(line).replaceAll('\t', '  '))}\n`).join('')
    : ''
}
