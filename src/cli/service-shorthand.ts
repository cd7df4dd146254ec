/**
 * Lets a service's name be used as a CLI command: `nitrostate helloworld call --name Jane` is rewritten to `nitrostate
 * call helloworld call --name Jane`. Every word after the endpoint belongs to the service, so a `--` is inserted before
 * commander parses the line.
 */
import { Command, CommanderError } from 'commander'
import { isNitroError } from '../../base/index.ts'
import { wantedKey } from '../platform/runner/codec.ts'
import { serviceName, servicePrefix } from '../platform/service/tools.ts'
import type { CliContext } from './context.ts'
import { exitCodeFor, exitCodes } from './exit-codes.ts'
import { isForeignCommand } from './suggestions.ts'
import { withoutGuess } from './usage-errors.ts'
import { namespaceOf, splitService, addNamespaceOptions } from './namespace.ts'
import { loadCredentials, sharedOptions } from './shared-options.ts'

type Words = readonly string[]

/** The parts of a command line that calls a service. */
export interface CallWords {
  /** The options of `nitrostate` itself, with their values. */
  readonly cliOptions: Words
  /** Whether it names the command `call`. */
  readonly isExplicit: boolean
  readonly service: string
  readonly endpoint: string | undefined
  readonly inputFlags: Words
}

/** The options of `call`; each has a value. */
export function addCallOptions(command: Command): Command {
  return addNamespaceOptions(command)
    .option('--json <file>', 'the input as JSON: a file, - for standard input, or the text')
    .option('--gateway <url>', 'call through this gateway; it goes before the service (env: NITROSTATE_GATEWAY)')
    .option('--gateway-ca <file>', "authority of the gateway's certificate, PEM (env: NITROSTATE_GATEWAY_CA)")
}

/** The address of the gateway to call through, if any. A flag that names a cluster outranks the variable. */
export function gatewayOf({ environment }: CliContext, command: Command): string | undefined {
  const { gateway, endpoints, dataDir } = command.optsWithGlobals<{
    gateway?: string
    endpoints?: Words
    dataDir?: string
  }>()
  return gateway ?? ((endpoints ?? dataDir) === undefined ? environment['NITROSTATE_GATEWAY'] || undefined : undefined)
}

/** A service may have the name of this command, so the two share the word. */
export const sharedWord = 'config'

/** Whether the CLI handles this first word itself, so that it cannot be the shorthand for a service. */
export function isReservedWord(word: string, root: Command): boolean {
  if (word === sharedWord) return false
  return root.commands.some((command) => command.name() === word) || isForeignCommand(word)
}

/** Undefined if the command line names no service. */
export function callWordsOf(args: Words, root: Command): CallWords | undefined {
  // Flags without a value are left to the service, whose input may have a field such as `verify`.
  const options = addCallOptions(new Command()).options.filter(({ required }) => required)
  const flags = new Set(options.flatMap(({ short, long }) => [short, long]))
  const cliOptions: string[] = []
  const left = [...args]
  const nextWord = (): string | undefined => {
    for (let word = left[0]; word?.startsWith('-') === true; word = left[0]) {
      if (flags.has(word)) cliOptions.push(...left.splice(0, 2))
      else if (flags.has(word.startsWith('--') ? word.split('=', 1)[0] : word.slice(0, 2)))
        cliOptions.push(...left.splice(0, 1))
      else return undefined
    }
    return left.shift()
  }
  const first = nextWord()
  const isExplicit = first === 'call'
  if (
    first === undefined ||
    (!isExplicit && (isReservedWord(first, root) || !/^[a-z][\w-]*$/i.test(splitService(first)?.[1] ?? first)))
  )
    return undefined
  const service = isExplicit ? nextWord() : first
  if (service === undefined) return undefined
  // After the service, as in `nitrostate pay --gateway stripe`, the flag sets a field of the input.
  for (const flag of ['--gateway', '--gateway-ca']) flags.delete(flag)
  const words = { isExplicit, service, endpoint: nextWord(), cliOptions, inputFlags: left }
  if (first === sharedWord && words.endpoint === 'cluster' && /^(?:get|set|unset)$/.test(left[0] ?? ''))
    return undefined
  const place = splitService(service)
  // If `--namespace` is given as well, `call` checks that the two agree.
  if (place === undefined || cliOptions.some((word) => /^--namespace(?:=|$)/.test(word))) return words
  return { ...words, service: place[1], cliOptions: [...cliOptions, '--namespace', place[0]] }
}

/** Whether the words also make sense as a command. A service that exists comes first, as it did before there was one. */
export function isAlsoCommand(words: CallWords): boolean {
  const { endpoint, isExplicit, service } = words
  return !isExplicit && service === sharedWord && (endpoint === 'cluster' || endpoint === 'help' || wantsList(words))
}

/** Whether the words call nothing, and at most ask for help. */
function wantsList({ endpoint, inputFlags }: CallWords): boolean {
  return endpoint === undefined && inputFlags.every((word) => word === '--help' || word === '-h')
}

/**
 * Returns the command line to parse, and a hint to print afterwards if its first word matched neither a command nor a
 * service.
 */
export async function expandServiceShorthand(
  args: Words,
  root: Command,
  context: CliContext,
): Promise<{ readonly args: Words; readonly remark?: string }> {
  const words = callWordsOf(args, root)
  if (words === undefined) return { args }
  const { cliOptions, service, endpoint, inputFlags } = words
  // If flags are given without an endpoint, the endpoint defaults to `call`, as it does at the gateway.
  const rest = wantsList(words) ? [] : [endpoint ?? 'call', ...inputFlags]
  const call = { args: ['call', ...cliOptions, '--', service, ...rest] }
  if (words.isExplicit || cliOptions.some((word) => word.startsWith('--gateway'))) return call
  const found = await lookUp(context, words)
  if (isAlsoCommand(words))
    return found === 'there' ? { ...call, remark: unknownCommandHint(service, root, context.invocation) } : { args }
  if (found === 'there') return call
  const looksLikeCall = rest[0] === 'call' || rest.some((word) => word.startsWith('--'))
  if (rest.length === 0 || (isTypo(service, root) && !(found === 'no answer' && looksLikeCall))) return { args }
  // Let `call` report the problem: the service does not exist, or the user may not see it.
  if (found === 'refused') return call
  if (found === 'absent')
    return looksLikeCall && service !== sharedWord
      ? call
      : { ...call, remark: unknownCommandHint(service, root, context.invocation) }
  const longer = `"${context.invocation} call ${service} ..." says more`
  return { args, remark: `hint: if ${service} is a service: no cluster has answered in time; ${longer}\n` }
}

/** The hint for an unknown first word. Users often omit `service`, as in `stop shop`. */
function unknownCommandHint(word: string, root: Command, invocation: string): string {
  if (word === sharedWord)
    return `hint: for settings, see "${invocation} config cluster get" or "${invocation} service config"\n`
  const group = root.commands.find((command) => command.name() === 'service')
  return group?.commands.some((command) => command.name() === word) === true
    ? `hint: the command is "${invocation} service ${word}"\n`
    : `hint: it is no command either; see "${invocation} --help"\n`
}

/** Whether a word looks like a typo of a built-in command. */
function isTypo(word: string, root: Command): boolean {
  const names = quiet(new Command())
  for (const command of root.commands) names.command(command.name())
  try {
    names.parse([word], { from: 'user' })
    return false
  } catch (error) {
    return error instanceof CommanderError && withoutGuess(error.message, [word]).includes('Did you mean')
  }
}

function quiet(command: Command): Command {
  return command.exitOverride().configureOutput({ outputError() {} })
}

/** Returns a command that has parsed these options and loaded its credentials. Throws if the options are invalid. */
export async function commandOf(context: CliContext, cliOptions: Words): Promise<Command> {
  const command = quiet(addCallOptions(new Command())).parse(cliOptions, { from: 'user' })
  await loadCredentials(context, command)
  return command
}

/** Resolves with the result of `ask`, or with undefined after `timeoutMs`. */
export async function withTimeout<T>(
  context: CliContext,
  timeoutMs: number,
  ask: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const over = new AbortController()
  const late = new Promise<undefined>((resolve) => over.signal.addEventListener('abort', () => resolve(undefined)))
  const timer = context.scheduler.after(timeoutMs, () => over.abort())
  try {
    return await Promise.race([ask(over.signal), late])
  } finally {
    timer.cancel()
  }
}

/**
 * Checks whether a service exists, which means that it has a registered instance or is deployed. Uses the same timeout
 * as the call would.
 */
async function lookUp(context: CliContext, words: CallWords): Promise<'there' | 'absent' | 'refused' | 'no answer'> {
  try {
    const command = await commandOf(context, words.cliOptions)
    const place = { namespace: namespaceOf(context, command), name: serviceName(words.service) }
    const gateway = gatewayOf(context, command)
    if (gateway !== undefined) {
      const { gatewayRoute, hasService } = await import('./call/gateway-route.ts')
      return (await hasService(await gatewayRoute(context, command, gateway), place.name)) ? 'there' : 'absent'
    }
    const { endpoints, login, timeoutMs } = sharedOptions(context, command)
    const found = await withTimeout(context, timeoutMs, async (signal) => {
      const client = await context.connect({
        endpoints,
        ...login,
        timeoutMs,
        connectTimeoutMs: timeoutMs,
        failFast: true,
        signal,
      })
      try {
        // A local read, because calls keep working while the cluster has no leader.
        const options = { consistency: 'committed', signal } as const
        const prefix = servicePrefix(place.namespace, place.name)
        const { count } = await client.store.range({ prefix, countOnly: true, ...options })
        return count > 0 || (await client.store.get(wantedKey(place), options)) !== undefined
      } finally {
        await client.close()
      }
    })
    return found === undefined ? 'no answer' : found ? 'there' : 'absent'
  } catch (error) {
    return isNitroError(error) && exitCodeFor(error) === exitCodes.unavailable ? 'no answer' : 'refused'
  }
}
