/**
 * Sends and retries a client's calls to the control interface of a node. A call that was certainly not executed is
 * retried until its deadline. A call with an unknown outcome is retried only if it is read-only.
 */
import { emptyBytes } from '../../base/index.ts'
import type { Executed, NitroError } from '../../base/index.ts'
import { readRules } from '../api/codec.ts'
import type { RequestOptions } from '../api/index.ts'
import { decodeReply, Request, Requests } from '../wire/index.ts'
import type { CallParams, CallValue, CommandOwner, RequestsOptions } from '../wire/index.ts'

/** Carries calls. The owner of a call gets the whole payload of the reply. */
export interface CallChannel {
  call(method: string, params: CallParams, owner: CommandOwner, tag: number): void
}

class CallRequest extends Request<CallValue> {
  readonly params: CallParams
  /** The call changes nothing, so it may be repeated even if its outcome is in doubt. */
  readonly read: boolean

  constructor(method: string, params: CallParams, read: boolean) {
    super('admin', method, emptyBytes)
    this.params = params
    this.read = read
  }
}

export class Calls extends Requests<CallRequest, CallValue> {
  protected override readonly optionRules = readRules
  private readonly channel: CallChannel

  constructor(channel: CallChannel, options: RequestsOptions) {
    super(options)
    this.channel = channel
  }

  /** Runs a call that changes nothing. Throws what the node answers, `Timeout`, `Overloaded`, `Closed`, or `signal.reason`. */
  read(method: string, params: CallParams, options?: RequestOptions): Promise<CallValue> {
    return this.begin(new CallRequest(method, params, true), options)
  }

  /** Runs a call that changes something. Throws as {@link read}, and `ConnectionClosed` if the only attempt's outcome was lost. */
  change(method: string, params: CallParams, options?: RequestOptions): Promise<CallValue> {
    return this.begin(new CallRequest(method, params, false), options)
  }

  completed(tag: number, payload: Uint8Array): void {
    const request = this.take(tag)
    if (request === undefined) return
    const reply = decodeReply(payload)
    if (reply.ok) this.succeeded(request, reply.value)
    else this.refused(request, reply.error)
  }

  protected override enter(request: CallRequest): void {
    this.again(request)
  }

  protected override again(request: CallRequest): void {
    request.tag = this.inFlight.add(request)
    // The node gives up when the caller does: a change must not happen long after the caller was told that it timed out.
    const timeoutMs = Math.max(1, Math.floor(request.deadlineMs - this.clock.monotonicMs()))
    this.channel.call(request.method, { ...request.params, timeoutMs }, this, request.tag)
  }

  protected override refused(request: CallRequest, error: NitroError): void {
    if (request.read || error.executed === 'no') super.refused(request, error)
    else this.fail(request, error)
  }

  protected override ended(): void {}

  protected override executed(request: CallRequest): Executed {
    return request.tag >= 0 && !request.read ? 'maybe' : 'no'
  }
}
