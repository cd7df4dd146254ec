/** Sends one call of `nitrostate call` to a gateway over HTTP/1.1, and restores its answers or its error. */
import { request as plainRequest } from 'node:http'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { request as tlsRequest } from 'node:https'
import { NitroError, isBytes, isNitroError, messageOf, text, timerMsMax, utf8 } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { errorCodeHeader, errorFromFields, readTaggedLines, taggedType } from '../../platform/service/codec.ts'
import type { ForwardedAnswer } from '../../platform/service/index.ts'
import { withHint } from '../failure.ts'
import type { JsonCall } from './route.ts'

export interface GatewayAccess {
  readonly url: URL
  readonly scheduler: Scheduler
  readonly namespace: string
  readonly token: string | undefined
  /** PEM; undefined for those that Node trusts. */
  readonly authorities: string | undefined
}

/** The gateway enforces the deadline, and its error says more. This is the time for that error to arrive. */
const graceMs = 1_000
/** The TCP keep-alive delay. Without it, a quiet stream would wait forever for a gateway that has disappeared. */
const probeMs = 30_000
const addressHint = 'check --gateway or NITROSTATE_GATEWAY; see "nitrostate call --help"'
const loginHint = 'a gateway needs a token: run "nitrostate login --with-token", or give --user and NITROSTATE_PASSWORD'

/** Never repeats a call, and follows no redirect. */
export async function callGateway(gateway: GatewayAccess, call: JsonCall): Promise<ForwardedAnswer['body']> {
  const request = open(gateway, call)
  let isConnected = false
  /** Why this side has ended the request. */
  let reason: unknown
  const abort = (error: unknown): void => {
    reason ??= error
    request.destroy()
  }
  const explained = (error: unknown): unknown =>
    reason ?? (isNitroError(error) ? error : connectionError(gateway, error, isConnected))
  request.once('socket', (socket) => {
    socket.setKeepAlive(true, probeMs)
    socket.once(gateway.url.protocol === 'https:' ? 'secureConnect' : 'connect', () => (isConnected = true))
  })
  if (call.timeoutMs !== undefined) {
    const late = new NitroError('Timeout', `the gateway did not answer within ${call.timeoutMs} ms`)
    const timer = gateway.scheduler.after(Math.min(call.timeoutMs + graceMs, timerMsMax), () =>
      abort(isConnected ? late : connectionError(gateway, late, false)),
    )
    request.once('close', () => timer.cancel())
  }
  async function* messagesOf(response: IncomingMessage): AsyncIterable<Uint8Array> {
    try {
      for await (const line of readTaggedLines(response.setEncoding('utf8'))) yield utf8(line)
    } catch (error) {
      throw explained(error)
    } finally {
      request.destroy()
    }
  }
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.once('response', resolve).on('error', reject)
      sendBody(request, call.body).catch(abort)
    })
    if (response.headers['content-type'] === taggedType) return messagesOf(response)
    return await wholeAnswer(gateway, response).finally(() => request.destroy())
  } catch (error) {
    throw explained(error)
  }
}

function open(
  { url, namespace, token, authorities }: GatewayAccess,
  { service, endpoint, body, timeoutMs, signal }: JsonCall,
): ClientRequest {
  const headers = {
    accept: taggedType,
    'content-type': isBytes(body) ? 'application/json' : 'application/jsonl',
    // A gateway that closes the connection while inputs still arrive would reset it, and lose its answer.
    connection: 'keep-alive',
    // With the path alone, a website of this name would get the request.
    'micro-endpoint': `${service}.${endpoint}`,
    'nitro-namespace': namespace,
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...(timeoutMs !== undefined && { 'connect-timeout-ms': Math.ceil(Math.min(timeoutMs, timerMsMax)) }),
  }
  const path = `${url.pathname.replace(/\/$/, '')}/${service}/${endpoint}`
  const options = { method: 'POST', path, headers, signal, agent: false }
  return url.protocol === 'https:' ? tlsRequest(url, { ...options, ca: authorities }) : plainRequest(url, options)
}

async function sendBody(request: ClientRequest, body: JsonCall['body']): Promise<void> {
  if (isBytes(body)) return void request.end(body)
  request.flushHeaders()
  for await (const message of body) {
    if (request.destroyed) return
    // A tab is valid in JSON exactly where a line break is.
    const line = `${text(message).replaceAll(/[\r\n]/g, '\t')}\n`
    await new Promise((resolve) => void request.write(line, resolve))
  }
  request.end()
}

async function wholeAnswer(gateway: GatewayAccess, response: IncomingMessage): Promise<Uint8Array> {
  const { statusCode = 0, headers } = response
  if (headers['content-type']?.startsWith('application/json') !== true) throw noGateway(gateway, statusCode)
  const body = Buffer.concat(await response.toArray())
  if (statusCode === 200) return body
  const error = errorFromFields(JSON.parse(text(body)), headers[errorCodeHeader]) ?? noGateway(gateway, statusCode)
  throw error.code === 'UserEmpty' ? withHint(error, loginHint) : error
}

/** The error for an answer of another server, such as a proxy's error page. */
export function noGateway({ url }: GatewayAccess, status: number): NitroError {
  const message = `the answer from ${url.host}, with the status ${status}, is not that of a gateway`
  return withHint(new NitroError('Unavailable', message, { executed: status < 500 ? 'no' : 'maybe' }), addressHint)
}

function connectionError({ url }: GatewayAccess, cause: unknown, isConnected: boolean): NitroError {
  const { code = '' } = cause as NodeJS.ErrnoException
  // OpenSSL's own message is a line of internal names.
  const why = code === 'EPROTO' ? 'TLS failed; does its address begin with http://?' : messageOf(cause).trim() || code
  if (isConnected) {
    const message = `the connection to the gateway at ${url.host} broke: ${why}`
    return withHint(new NitroError('ConnectionClosed', message, { executed: 'maybe', cause }), addressHint)
  }
  const message = `cannot reach the gateway at ${url.host}: ${why}`
  const hint = /SELF_SIGNED|^UNABLE_TO_/.test(code)
    ? 'give the authority of its certificate: "nitrostate call --gateway-ca FILE ..."'
    : addressHint
  return withHint(new NitroError('Unavailable', message, { executed: 'no', cause }), hint)
}
