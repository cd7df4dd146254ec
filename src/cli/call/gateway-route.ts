/** Lets `nitrostate call` go through a gateway: reads its address, finds the user's token, and describes services. */
import { readFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { NitroError, isBytes, isNitroError, messageOf, text, utf8 } from '../../../base/index.ts'
import { isLoopback } from '../../../net/index.ts'
import type { Description } from '../../platform/service/index.ts'
import { homePath } from '../../server/index.ts'
import { decodeInput, normalizePem } from '../../text/index.ts'
import type { CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { namespaceOf } from '../namespace.ts'
import { sharedOptions, withClient } from '../shared-options.ts'
import { callGateway, noGateway, type GatewayAccess } from './gateway-call.ts'
import type { CallRoute } from './route.ts'

const endpoint = 'nitro.describe'

/** Connects to the cluster only to exchange a password for a token. Throws `InvalidArgument`, `InsecureAddress`. */
export async function gatewayRoute(context: CliContext, command: Command, address: string): Promise<CallRoute> {
  const url = urlOf(address)
  const { output, timeoutMs, login: { user, token } = {} } = sharedOptions(context, command)
  const isPrivate = url.protocol === 'https:' || isLoopback(url.hostname.replaceAll(/[[\]]/g, ''))
  if ((user ?? token) !== undefined && !isPrivate) {
    const error = new NitroError('InsecureAddress', `your login would travel to ${url.host} in plain text`)
    throw withHint(error, 'give an address with https://; see "nitrostate call --help"')
  }
  const gateway: GatewayAccess = {
    url,
    scheduler: context.scheduler,
    namespace: namespaceOf(context, command),
    authorities: await authoritiesOf(context, command),
    token: user === undefined ? token : await withClient(context, command, async (client) => client.token),
  }
  return {
    cluster: undefined,
    command: command.getOptionValue('gateway') === undefined ? 'call' : `call --gateway ${address}`,
    output,
    timeoutMs,
    describe: (service) => describe(gateway, service, timeoutMs),
    call: (call) => callGateway(gateway, call),
  }
}

/** Whether the gateway knows a service, even one that is down, has no endpoints, or refuses the user. */
export async function hasService(route: CallRoute, service: string): Promise<boolean> {
  try {
    await route.describe(service)
    return true
  } catch (error) {
    if (isNitroError(error, 'ServiceNotFound')) return false
    if (isNitroError(error) && error.details['service'] !== undefined) return true
    throw error
  }
}

function urlOf(address: string): URL {
  const url = /^https?:\/\/[^@?#]+$/i.test(address) && URL.canParse(address) ? new URL(address) : undefined
  if (url !== undefined) return url
  const message = 'the address of a gateway is a URL without user and query, such as https://api.example'
  throw new NitroError('InvalidArgument', message)
}

async function authoritiesOf({ environment }: CliContext, command: Command): Promise<string | undefined> {
  const { gatewayCa: path = environment['NITROSTATE_GATEWAY_CA'] } = command.opts<{ readonly gatewayCa?: string }>()
  if (!path) return undefined
  const bytes = await readFile(homePath(path)).catch((cause: unknown) => {
    throw new NitroError('InvalidArgument', `cannot read ${path}: ${messageOf(cause)}`, { cause })
  })
  return normalizePem(await decodeInput(bytes, path))
}

async function describe(gateway: GatewayAccess, service: string, timeoutMs: number): Promise<Description> {
  const body = await callGateway(gateway, { service, endpoint, body: utf8('{}'), timeoutMs })
  const description = Object(isBytes(body) && JSON.parse(text(body))) as Description
  if (Array.isArray(description.endpoints)) return description
  throw noGateway(gateway, 200)
}
