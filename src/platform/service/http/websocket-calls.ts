/**
 * Service calls over WebSockets, which give browsers bidirectional streaming. Each text message is one JSON value. An
 * empty message ends the input. An error is sent as the last message, `{"error":...}`.
 */
import type { IncomingMessage } from 'node:http'
import { NitroError, asNitroError } from '../../../../base/index.ts'
import { judgePage } from '../../../../net/index.ts'
import type { PageRules, TextSocket, TextSocketHandler } from '../../../../net/node.ts'
import type { Headers } from '../../../messages/index.ts'
import type { ServiceLimits } from '../api.ts'
import type { CallListener, CallerCredentials } from '../wire/inbound-call.ts'
import { errorFields, jsonOf, tooLarge } from './errors.ts'
import type { Backpressure } from './exchange.ts'
import { credentialsOf, remoteOf } from './head.ts'
import { HttpInboundCall, callerGoneError } from './http-inbound-call.ts'
import { headerOf, isEncrypted, metadataOfRequest } from './http1.ts'
import { Inbox } from './inbox.ts'
import type { ResponseWriter } from './response-writers.ts'
import type { Target, TargetFinder } from './targets.ts'

export interface SocketCallsOptions {
  readonly take: CallListener
  readonly limits: ServiceLimits
  readonly targets: TargetFinder
  readonly pages: PageRules
}

/** Takes WebSockets at the paths of endpoints. */
export function socketCalls(options: SocketCallsOptions): TextSocketHandler {
  return (request) => {
    const header = (name: string): string | undefined => headerOf(request, name)
    // The transport has already rejected foreign origins. Violations of the other rules are sent as an error message.
    return (socket) => {
      const call = new SocketCall(socket, options.limits)
      const verdict = judgePage(options.pages, { header, isEncrypted: isEncrypted(request) })
      if (!verdict.passes) return call.fail(new NitroError('PermissionDenied', verdict.message))
      begin(call, request, options).catch((error: unknown) => call.fail(asNitroError(error)))
    }
  }
}

async function begin(call: SocketCall, request: IncomingMessage, { take, targets }: SocketCallsOptions): Promise<void> {
  const [path = '/'] = (request.url ?? '/').split('?', 1)
  const header = (name: string): string | undefined =>
    name === 'authorization' ? authorizationOf(request) : headerOf(request, name)
  const target = await targets.find(path, header('micro-endpoint'), { header })
  const credentials = credentialsOf(request.socket, remoteOf(request.socket), authorizationOf(request))
  const inbound = await call.inbound(target, metadataOfRequest(request), credentials)
  if (inbound !== undefined) take(inbound)
}

/**
 * Browsers can't set headers on a WebSocket, so the token may be passed as a subprotocol: `new WebSocket(url,
 * ['Bearer', token])`.
 */
function authorizationOf(request: IncomingMessage): string | undefined {
  const [, token] = /^Bearer *, *([^ ,]+)$/.exec(headerOf(request, 'sec-websocket-protocol') ?? '') ?? []
  return token === undefined ? headerOf(request, 'authorization') : `Bearer ${token}`
}

class SocketCall implements ResponseWriter, Backpressure {
  isOver = false
  private readonly socket: TextSocket
  private readonly limits: ServiceLimits
  private readonly inbox: Inbox
  private waiting: (() => void)[] = []
  private made: HttpInboundCall | undefined

  constructor(socket: TextSocket, limits: ServiceLimits) {
    this.socket = socket
    this.limits = limits
    this.inbox = new Inbox(socket, limits.creditBytes)
    socket.start({
      message: (message) => this.receive(message),
      drain: () => this.room(),
      close: () => {
        const isNews = !this.isOver
        this.finish()
        this.inbox.close(callerGoneError())
        if (isNews) this.made?.gone()
      },
    })
  }

  /**
   * Creates the inbound call as soon as enough input has arrived. Returns undefined if the client disconnects first.
   */
  async inbound(
    { service, endpoint, about }: Target,
    headers: Headers,
    credentials: CallerCredentials,
  ): Promise<HttpInboundCall | undefined> {
    const head = { service, endpoint, codec: 'json', headers, timeoutMs: undefined, idempotencyKey: undefined }
    const first = about.manyInputs ? undefined : await this.inbox.next()
    if (this.isOver) return undefined
    const input = about.manyInputs ? this.inbox : ((first?.value as Uint8Array | undefined) ?? Buffer.from('{}'))
    this.made = new HttpInboundCall({ backpressure: this, writer: this, head, credentials, input })
    return this.made
  }

  reply(message: Uint8Array): void {
    this.send(message)
    this.end()
  }

  send(message: Uint8Array): void {
    this.socket.send(Buffer.from(message.buffer, message.byteOffset, message.length).toString())
  }

  end(): void {
    if (this.isOver) return
    this.finish()
    this.socket.close()
  }

  fail(error: NitroError): void {
    if (this.isOver) return
    this.socket.send(jsonOf({ error: errorFields(error, false) }))
    this.end()
  }

  get isFull(): boolean {
    return !this.isOver && this.socket.unsentBytes >= this.limits.creditBytes
  }

  whenRoom(run: () => void): void {
    if (this.isFull) this.waiting.push(run)
    else run()
  }

  private receive(message: Buffer): void {
    const { messageBytesMax } = this.limits
    if (this.isOver) return
    if (message.length === 0) this.inbox.close()
    else if (message.length <= messageBytesMax) this.inbox.push(message)
    else if (this.made === undefined) this.fail(tooLarge(messageBytesMax))
    else this.made.break(tooLarge(messageBytesMax))
  }

  private finish(): void {
    this.isOver = true
    this.room()
  }

  private room(): void {
    const { waiting } = this
    this.waiting = []
    for (const run of waiting) run()
  }
}
