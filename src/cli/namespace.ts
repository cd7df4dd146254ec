/**
 * Determines the service namespace of a CLI command. Outside the `local` environment, it also prints the target of a
 * change and asks for confirmation.
 */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { NitroError } from '../../base/index.ts'
import { note, type CliContext } from './context.ts'
import { ExitWith, exitCodes } from './exit-codes.ts'
import { commonOptions } from './help.ts'
import { saysYes } from './password.ts'
import { credentialsOf, addSharedOptions } from './shared-options.ts'

/** Normalizes a namespace name as apps do: it is case-insensitive, and an underscore equals a dash. */
export function namespaceName(value: string): string {
  const name = value.toLowerCase().replaceAll('_', '-')
  if (/^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) return name
  throw new InvalidArgumentError('Expected up to 63 letters, digits and dashes that begin with a letter.')
}

/** The namespace that each command was given as the prefix in `NAMESPACE/NAME`. */
const prefixNamespaces = new WeakMap<Command, string>()

/** Splits `shop/bank`, as invites and roles name a service. Undefined for every other word. */
export function splitService(word: string): readonly [namespace: string, name: string] | undefined {
  const [, namespace, name] = /^([a-z][\w-]*)\/([a-z][\w-]*)$/i.exec(word) ?? []
  return namespace === undefined || name === undefined ? undefined : [namespace, name]
}

/** Returns a parser for NAME or NAMESPACE/NAME. The prefix acts as `--namespace`, and `readName` parses the name. */
export function serviceNameParser(command: Command, readName = namespaceName): (value: string) => string {
  return (value) => {
    const [first, name] = splitService(value) ?? [undefined, value]
    if (first !== undefined) {
      const namespace = consistentNamespace(command.opts<{ readonly namespace?: string }>().namespace, first)
      prefixNamespaces.set(command, namespace)
      command.setOptionValue('namespace', namespace)
    }
    return readName(name)
  }
}

function consistentNamespace(earlier: string | undefined, value: string): string {
  const namespace = namespaceName(value)
  if (earlier === undefined || earlier === namespace) return namespace
  throw new InvalidArgumentError(`The namespace ${earlier} is given, too: leave one out.`)
}

/** Adds the argument that names a service. */
export function addServiceArgument(command: Command, usage: string, readName?: (name: string) => string): Command {
  return command.argument(usage, 'name of the service, or NAMESPACE/NAME', serviceNameParser(command, readName))
}

/** Adds all shared options to a command, and `--namespace`. */
export function addNamespaceOptions(command: Command): Command {
  const option = new Option(
    '--namespace <name>',
    'namespace of services (default: that of the environment or the identity, else "default")',
  )
  option.argParser((value) => consistentNamespace(prefixNamespaces.get(command), value))
  return addSharedOptions(command).addOption(option.helpGroup(commonOptions))
}

/**
 * Returns the first namespace that is set: `--namespace`, the environment's, the one in a service's identity, or
 * `default`.
 */
export function namespaceOf(_context: CliContext, command: Command): string {
  const { known, environment } = credentialsOf(command)
  const [first, second] = known?.user.split('/') ?? []
  const { namespace } = command.opts<{ readonly namespace?: string }>()
  return namespace ?? environment?.namespace ?? (second === undefined ? undefined : first) ?? 'default'
}

/** Outside `local`, prints environment and namespace, as in `prod/shop:`. The `Effect` of a command says who calls this. */
export async function announce(context: CliContext, command: Command): Promise<void> {
  const { environment } = credentialsOf(command)
  if (environment === undefined) return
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
  const { environment } = credentialsOf(command)
  if (environment === undefined || command.opts<{ readonly yes?: true }>().yes === true) return
  if (!context.stdin.isTerminal) {
    throw new NitroError('InvalidArgument', `in the environment ${environment.name} this needs --yes, or a terminal`)
  }
  await askYes(context, question)
}

/** Asks a question on the terminal. Throws `ExitWith` unless the answer is yes. */
export async function askYes(context: CliContext, question: string): Promise<void> {
  if (await saysYes(context, question)) return
  await note(context, 'Nothing was changed.')
  throw new ExitWith(exitCodes.error)
}
