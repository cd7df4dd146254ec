/**
 * Implements `nitrostate call`: fetches the endpoint's schema from the service, builds the input from flags, calls the
 * endpoint and prints the responses.
 */
import type { Command } from 'commander'
import { NitroError, isBytes, isNitroError, nearestName, text, utf8 } from '../../../base/index.ts'
import { readRelease, readWanted, releaseKey, wantedKey } from '../../platform/runner/codec.ts'
import type { Description, EndpointDescription, ServiceError } from '../../platform/service/index.ts'
import { endpointName, serviceName } from '../../platform/service/tools.ts'
import { untilInterrupted, type AppScope } from '../app.ts'
import { note, type CliContext } from '../context.ts'
import { type ExitWith, exitCodeFor, exitCodes } from '../exit-codes.ts'
import { hintOf, reportFailure, inNamespace, withHint } from '../failure.ts'
import { printEach, printJson } from '../json-output.ts'
import { announce } from '../namespace.ts'
import { printRows } from '../output.ts'
import { namespacesWith } from '../run/namespace-search.ts'
import { readFlags, wantsHelp } from './flags.ts'
import { endpointHelp } from './help.ts'
import { manyMessages, oneMessage } from './input.ts'
import type { CallRoute } from './route.ts'

/** The arguments of `nitrostate call`, as they were typed. */
export interface CallArguments {
  readonly service: string
  readonly endpoint: string | undefined
  readonly flags: readonly string[]
}

/** Prints a failure and returns the error to throw, which ends the command. */
type Fail = (exitCode: number, message: string, hint: string) => Promise<ExitWith>

/** Error codes whose default hints point at the cluster, although here it is the service that failed. */
const serviceErrorCodes: ReadonlySet<string> = new Set([
  'Timeout',
  'Unavailable',
  'Overloaded',
  'ConnectionClosed',
  'ServiceError',
])

/** Calls an endpoint; without one, lists them. */
export async function callService(
  context: CliContext,
  command: Command,
  route: CallRoute,
  args: CallArguments,
): Promise<void> {
  const service = serviceName(args.service)
  const fail: Fail = (exitCode, message, hint) =>
    reportFailure(
      context,
      exitCode,
      message,
      inNamespace(hint, command.opts<{ readonly namespace?: string }>().namespace),
    )
  let hasUntypedFlags = false
  let isReached = false
  try {
    if (args.endpoint === undefined) return await listEndpoints(context, route, service)
    const endpoint = endpointName(service, args.endpoint)
    const contract = await contractOf(route, service, endpoint)
    isReached = true
    hasUntypedFlags = areUntyped(args.flags, contract)
    await callEndpoint(context, command, route, { ...args, service, endpoint }, contract)
  } catch (error) {
    if (isNitroError(error, 'ServiceNotFound'))
      throw await reportNoInstance(fail, route.cluster, { ...args, service }, error)
    const endpoint = /^[\w.-]+$/.test(args.endpoint ?? '') ? args.endpoint : 'ENDPOINT'
    const seeHelp = `see "nitrostate ${route.command} ${service} ${endpoint} --help"`
    if (isNitroError(error, 'InvalidArgument') && args.endpoint !== undefined) {
      const useJson = `without a schema each flag is a text, so give other types with --json; ${seeHelp}`
      throw withHint(error, hasUntypedFlags ? useJson : seeHelp)
    }
    if (isNitroError(error, 'HandlerFailed')) throw withHint(error, `see why with "nitrostate logs ${service}"`)
    if (!isNitroError(error) || !serviceErrorCodes.has(error.code)) throw error
    const { reason = error.code } = error as Partial<ServiceError>
    const happened = error.executed === 'maybe' ? ' (the call may have run)' : ''
    const mayBeUnreachable = route.cluster !== undefined && !isReached && error.code !== 'Overloaded'
    const useGateway = `; if this machine cannot reach its instances, use "nitrostate call --gateway URL ${service}"`
    const seeInstances = `see "nitrostate services ${service}"${mayBeUnreachable ? useGateway : ''}`
    const hint = hintOf(error) ?? (error.code === 'ServiceError' ? seeHelp : seeInstances)
    throw await fail(exitCodeFor(error), `${reason}: ${error.message}${happened}`, hint)
  }
}

/** Whether the input is given as flags although there is no schema to derive their types from. */
function areUntyped(flags: readonly string[], contract: EndpointDescription | undefined): boolean {
  const hasSchema = Object.keys(contract?.input ?? {}).length > 0
  return !hasSchema && flags.some((flag) => /^--(?!json(?:=|$))/.test(flag))
}

async function listEndpoints(context: CliContext, route: CallRoute, service: string): Promise<void> {
  const { endpoints } = await route.describe(service)
  const rows = endpoints.map(({ name, reads, manyOutputs, doc }) => ({
    endpoint: name,
    reads,
    answers: manyOutputs ? 'many' : 'one',
    description: doc,
  }))
  await printRows(context, route.output ?? 'table', rows, 'endpoint')
  if (route.output === undefined)
    await note(context, `"${context.invocation} ${route.command} ${service} ENDPOINT --help" shows its flags.`)
}

/**
 * Fetches the description of one endpoint. Returns undefined if the user may call individual endpoints but may not
 * describe the service.
 */
async function contractOf(
  route: CallRoute,
  service: string,
  endpoint: string,
): Promise<EndpointDescription | undefined> {
  let description: Description
  try {
    description = await route.describe(service)
  } catch (error) {
    // A gateway refuses the user `public` with `UserEmpty`.
    const isRefused = isNitroError(error, 'PermissionDenied') || isNitroError(error, 'UserEmpty')
    if (isRefused && error.details['service'] !== undefined) return undefined
    throw error
  }
  const found = description.endpoints.find(({ name }) => name === endpoint)
  if (found !== undefined) return found
  const names = description.endpoints.map(({ name }) => name)
  const nearest = nearestName(endpoint, names)
  const advice = nearest === undefined ? `it has ${names.join(', ')}` : `did you mean ${nearest}?`
  const error = new NitroError('EndpointNotFound', `the service ${service} has no endpoint ${endpoint}; ${advice}`)
  throw withHint(error, `see "nitrostate ${route.command} ${service}"`)
}

async function callEndpoint(
  context: CliContext,
  command: Command,
  route: CallRoute,
  { service, endpoint, flags }: CallArguments & { readonly endpoint: string },
  contract: EndpointDescription | undefined,
): Promise<void> {
  if (wantsHelp(flags, contract?.input ?? {})) {
    if (contract === undefined) {
      await route.describe(service)
      return
    }
    return context.stdout.write(endpointHelp(`${context.invocation} call ${service} ${endpoint}`, contract))
  }
  const own = command.optsWithGlobals<{ readonly json?: string; readonly timeout?: number }>()
  const body = await bodyOf(context, flags, own.json, contract)
  if (contract?.reads !== true) await announce(context, command)
  // A streaming call may last for days, so it has no default timeout.
  const isLong = contract?.manyInputs === true || contract?.manyOutputs === true
  const timeoutMs = own.timeout ?? contract?.timeoutMs ?? (isLong ? undefined : route.timeoutMs)
  const format = route.output ?? 'table'
  const call = async (signal?: AbortSignal): Promise<void> => {
    const answer = await route.call({ service, endpoint, body, timeoutMs, signal })
    if (isBytes(answer)) await printJson(context, format, JSON.parse(text(answer)))
    else await printEach(context, format, parseMessages(answer))
  }
  await (contract?.manyOutputs === true ? untilInterrupted(context, call) : call())
}

async function bodyOf(
  context: CliContext,
  flags: readonly string[],
  ownJson: string | undefined,
  contract: EndpointDescription | undefined,
): Promise<Uint8Array | AsyncIterable<Uint8Array>> {
  const { input, json = ownJson } = readFlags(flags, contract?.input ?? {})
  if (json !== undefined && input !== undefined) {
    throw new NitroError('InvalidArgument', '--json gives the whole input: leave the other flags out')
  }
  if (contract?.manyInputs === true) return manyMessages(context, json ?? input ?? '-')
  return json === undefined ? utf8(input ?? '{}') : oneMessage(context, json, true)
}

async function* parseMessages(messages: AsyncIterable<Uint8Array>): AsyncIterable<unknown> {
  for await (const message of messages) yield JSON.parse(text(message))
}

/** Reports why a service has no instance: it does not exist, it is down, or it is not an app. */
async function reportNoInstance(
  fail: Fail,
  scope: AppScope | undefined,
  args: CallArguments,
  error: NitroError,
): Promise<ExitWith> {
  // A gateway tells the other two cases by errors of their own.
  if (scope === undefined)
    return fail(exitCodes.notFound, `ServiceNotFound: ${error.message}`, 'see "nitrostate services"')
  const name = args.service
  const { client, namespace, timeoutMs } = scope
  const read = <T>(key: string, as: (bytes: Uint8Array) => T): Promise<T | undefined> =>
    client.store
      .get(key, { consistency: 'committed', timeoutMs })
      .then((entry) => entry && as(entry.value))
      .catch(() => undefined)
  const wanted = await read(wantedKey({ namespace, name }), readWanted)
  const release = wanted && (await read(releaseKey({ namespace, name }, wanted.release), readRelease))
  const seeInstances = `see "nitrostate services ${name}"`
  if (wanted === undefined) {
    const { nearest } = error.details
    const guess = typeof nearest === 'string' ? `; did you mean ${nearest}?` : ''
    const message = `ServiceNotFound: the namespace ${namespace} has no service ${name}${guess}`
    const [other] = await namespacesWith(scope, name)
    const line = `"nitrostate --namespace ${other} ${name} ${args.endpoint ?? 'ENDPOINT'}"`
    const hint =
      other === undefined ? 'see "nitrostate services"' : `it is in ${other}, and options stand first: ${line}`
    return fail(exitCodes.notFound, message, hint)
  }
  if (release !== undefined && release.kind !== 'app') {
    const what = release.kind === 'port' ? `listens on PORT, and the gateway serves it below /${name}` : 'is a worker'
    return fail(exitCodes.notFound, `EndpointNotFound: ${name} has no endpoints: it ${what}`, seeInstances)
  }
  const [state, hint] = wanted.running
    ? ['not ready', seeInstances]
    : ['stopped', `"nitrostate service start ${name}" starts it`]
  return fail(exitCodes.unavailable, `Unavailable: ${name} is ${state}`, hint)
}
