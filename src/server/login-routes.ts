/**
 * The server's HTTP routes for logging in users and devices, from web pages and scripts. Each takes a `POST` with a
 * JSON object. A login returns `user` and `token`, which later requests send as `authorization: Bearer TOKEN`.
 *
 *   /v1/login       { user, password }, or { device, challenge, signature }
 *   /v1/devices     { invite, key }: enrols a device. `key` is a P-256 public key as a JSON Web Key
 *   /v1/challenges  { device }: returns the text that the device signs to log in
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { Fields, NitroError, isNitroError, messageOf } from '../../base/index.ts'
import type { ErrorCode, Scheduler } from '../../base/index.ts'
import type { NodeAuth } from '../api/index.ts'

const bodyBytesMax = 16_384
const bodyMs = 10_000
/** The deadline of a login, including its time in the hashing queue. */
const answerMs = 30_000
const coordinateBytes = 32

export interface LoginRoutesOptions {
  readonly scheduler: Scheduler
  /** Throws `Unavailable` while there is no node. */
  readonly auth: () => NodeAuth
}

/** `address` is that of the caller. */
type Route = (auth: NodeAuth, fields: Fields, address: string | undefined) => Promise<object>

const options = { timeoutMs: answerMs }

const routes: Readonly<Record<string, Route>> = {
  async '/v1/login'(auth, fields, address) {
    if (fields.has('device')) {
      const device = fields.text('device')
      const challenge = fields.text('challenge')
      return auth.devices.login(device, challenge, bytesOf(fields, 'signature'), options)
    }
    const user = fields.text('user')
    return { user, ...(await auth.authenticate(user, fields.text('password'), { ...options, address })) }
  },
  async '/v1/devices'(auth, fields) {
    return auth.devices.add(fields.text('invite'), pointOf(fields.within('key')), options)
  },
  async '/v1/challenges'(auth, fields) {
    return { challenge: auth.devices.challenge(fields.text('device')) }
  },
}

/** Statuses of errors that the caller can do something about. */
const statuses: Partial<Record<ErrorCode, number>> = {
  InvalidArgument: 400,
  AuthFailed: 401,
  NoPasswordUser: 401,
  InviteInvalid: 403,
  PermissionDenied: 403,
  AuthNotEnabled: 409,
  RequestTooLarge: 413,
  LimitExceeded: 429,
  Overloaded: 429,
}

/** Whether a URL is one of the login routes. */
export function isLoginPath(url: string | undefined): boolean {
  return Object.hasOwn(routes, pathOf(url))
}

/** Serves a login route; never throws. `isStranger` means that the request comes from an origin that is not allowed. */
export function serveLogin(
  { auth, scheduler }: LoginRoutesOptions,
  request: IncomingMessage,
  response: ServerResponse,
  isStranger: boolean,
): void {
  const answer = async (): Promise<readonly [status: number, body: object]> => {
    if (isStranger) throw new NitroError('PermissionDenied', 'this page is not listed in --allow-origin')
    if (request.method !== 'POST') {
      response.setHeader('allow', 'POST')
      return [405, { error: { code: 'MethodNotAllowed', message: 'this path answers POST only' } }]
    }
    const fields = await bodyOf(request, scheduler)
    return [200, await (routes[pathOf(request.url)] as Route)(auth(), fields, request.socket.remoteAddress)]
  }
  void answer()
    .catch((error: unknown) => refusalOf(error))
    .then(([status, body]) => {
      if (response.destroyed) return
      const text = `${JSON.stringify(body)}\n`
      response.writeHead(status, {
        'content-type': 'application/json; charset=utf-8',
        'content-length': Buffer.byteLength(text),
        'cache-control': 'no-store',
      })
      response.end(text)
      request.resume()
    })
}

function refusalOf(error: unknown): readonly [status: number, body: object] {
  if (!isNitroError(error)) return [500, { error: { code: 'Internal', message: messageOf(error) } }]
  const { message, retryable } = error
  const code = error.code === 'MalformedFrame' ? 'InvalidArgument' : error.code
  return [statuses[code] ?? (retryable ? 503 : 500), { error: { code, message } }]
}

function pathOf(url = '/'): string {
  return url.split('?', 1)[0] as string
}

/** Reads the object in a body. Throws `InvalidArgument`, `RequestTooLarge`. */
function bodyOf(request: IncomingMessage, scheduler: Scheduler): Promise<Fields> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let length = 0
    const end = (error?: NitroError): void => {
      timer.cancel()
      request.off('data', take).off('end', finish).off('close', gone)
      if (error !== undefined) reject(error)
    }
    const timer = scheduler.after(bodyMs, () => end(invalid(`the body did not arrive within ${bodyMs / 1_000} s`)))
    const take = (chunk: Buffer): void => {
      length += chunk.length
      chunks.push(chunk)
      if (length > bodyBytesMax) end(new NitroError('RequestTooLarge', `a body has at most ${bodyBytesMax} bytes`))
    }
    const finish = (): void => {
      end()
      try {
        resolve(new Fields(JSON.parse(Buffer.concat(chunks).toString()), 'the body'))
      } catch (error) {
        reject(isNitroError(error) ? error : invalid('the body is no JSON'))
      }
    }
    const gone = (): void => end(invalid('the request ended in the middle'))
    request.on('data', take).on('end', finish).on('close', gone)
  })
}

/** The point of a public JSON Web Key. */
function pointOf(key: Fields): Uint8Array {
  if (key.text('kty') !== 'EC' || key.text('crv') !== 'P-256') throw invalid('key must be a JSON Web Key on P-256')
  if (key.has('d')) throw invalid('key has its private half in it: hand in the public half, and make another key')
  const x = bytesOf(key, 'x')
  const y = bytesOf(key, 'y')
  if (x.length === coordinateBytes && y.length === coordinateBytes) return Buffer.concat([x, y])
  throw invalid(`x and y must have ${coordinateBytes} bytes`)
}

/** Bytes as base64url. */
function bytesOf(fields: Fields, name: string): Buffer {
  return Buffer.from(fields.text(name), 'base64url')
}

function invalid(why: string): NitroError {
  return new NitroError('InvalidArgument', why)
}
