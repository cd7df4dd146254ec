/** The namespace in which a command works, and what it says and asks before it changes something outside `local`. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { NitroError } from '../../base/index.ts'
import { note, type CliContext } from './context.ts'
import { ExitWith, exitCodes } from './exit-codes.ts'
import { commonOptions } from './help.ts'
import { firstLine } from './password.ts'
import { proofOf, usesCluster } from './shared.ts'

/** Reads a namespace as apps do: case does not count, and an underscore is a dash. */
export function namespaceName(value: string): string {
  const name = value.toLowerCase().replaceAll('_', '-')
  if (/^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) return name
  throw new InvalidArgumentError('Expected up to 63 letters, digits and dashes that begin with a letter.')
}

/** Adds all shared options to a command, and `--namespace`. */
export function usesNamespace(command: Command): Command {
  const option = new Option(
    '--namespace <name>',
    'namespace of services (default: that of the environment or the identity, else "default")',
  )
  return usesCluster(command).addOption(option.argParser(namespaceName).helpGroup(commonOptions))
}

/** `--namespace`, else that of the environment, else that of a service's identity, else `default`. */
export function namespaceOf(_context: CliContext, command: Command): string {
  const { known, environment } = proofOf(command)
  const [first, second] = known?.user.split('/') ?? []
  const { namespace } = command.opts<{ readonly namespace?: string }>()
  return namespace ?? environment?.namespace ?? (second === undefined ? undefined : first) ?? 'default'
}

const announced = new WeakSet<Command>()

/** Outside `local`, prints environment and namespace, as in `prod/shop:`. A command calls it before it changes something. */
export async function announce(context: CliContext, command: Command): Promise<void> {
  const { environment } = proofOf(command)
  if (environment === undefined || announced.has(command)) return
  announced.add(command)
  await note(context, `${environment.name}/${namespaceOf(context, command)}:`)
}

/** The option of commands that call {@link confirm}. */
export function yesOption(): Option {
  return new Option('--yes', 'do not ask; outside the environment "local", it asks first')
}

/**
 * Outside `local` and without `--yes`, asks a question such as `Remove mailer?`. Throws `ExitWith` unless the answer is yes, and
 * `InvalidArgument` if there is no terminal to ask on.
 */
export async function confirm(context: CliContext, command: Command, question: string): Promise<void> {
  const { environment } = proofOf(command)
  if (environment === undefined || command.opts<{ readonly yes?: true }>().yes === true) return
  if (!context.stdin.isTerminal) {
    throw new NitroError('InvalidArgument', `in the environment ${environment.name} this needs --yes, or a terminal`)
  }
  await context.stderr.write(`${question} [y/N] `)
  if (/^y(es)?$/i.test((await firstLine(context.stdin)).trim())) return
  await note(context, 'Nothing was changed.')
  throw new ExitWith(exitCodes.error)
}
