/**
 * Requests that travel in signed frames, with their deadlines and retries. These have no session, because a replay does
 * them no harm: verified reads, the commands that open and close sessions, and the redeeming of an invite.
 *
 * A receipt proves what one attempt got, and a member can submit the same frame again. So once a command is in a frame, only
 * an answer that its session has stored says that it was not executed. Every other error has `executed: 'maybe'`.
 */
import { ByteWriter, NitroError } from '../../../base/index.ts'
import type { Executed } from '../../../base/index.ts'
import {
  checkCommand,
  dateForNextOpen,
  encodeCommand,
  encodeSignedQueryArgs,
  maxCommandBytes,
  okStatus,
  queryNonceBytes,
} from '../../../execution/codec.ts'
import type { Command } from '../../../execution/codec.ts'
import { readRules } from '../../api/codec.ts'
import type { ReadOptions, RequestOptions } from '../../api/index.ts'
import type { Outcome } from '../../proofs/index.ts'
import { notifyAll } from '../../waiting/index.ts'
import { MachineRequests, Request, errorOfResult } from '../../wire/index.ts'
import type { PayloadReader, RequestsOptions } from '../../wire/index.ts'
import type { VerifyOptions } from '../verify-options.ts'
import { mayPass } from './frame-sender.ts'
import type { FrameSender } from './frame-sender.ts'

/** An upper bound for everything in a frame of one command, except the command's arguments. */
const headerBytesMax = 2048
/** The client calls these only for itself: for its sessions, and to see in `connect` that its key is known. */
const ownPrograms: ReadonlySet<string> = new Set(['session', 'nitro signed'])

export interface SignedRequestsOptions extends RequestsOptions {
  readonly sender: FrameSender
  readonly onReceipt?: VerifyOptions['onReceipt']
}

export class SignedRequest extends Request<unknown> {
  readonly kind: 'write' | 'read'
  /** Whether the session has stored the answer that is being delivered. */
  isStored = false

  constructor(kind: 'write' | 'read', program: string, method: string, args: Uint8Array) {
    super(program, method, args)
    this.kind = kind
  }
}

export abstract class FramedRequests<R extends SignedRequest> extends MachineRequests<R> {
  protected readonly options: SignedRequestsOptions

  constructor(options: SignedRequestsOptions) {
    super(options)
    this.options = options
  }

  /** The command for the next frame. */
  protected abstract commandOf(request: R): Command

  /** Fails a request for which every member would refuse the whole frame. Returns whether the request is fit to be sent. */
  protected check(request: R): boolean {
    const { kind, program, method, args } = request
    try {
      if (args.length + headerBytesMax > maxCommandBytes) {
        const message = `arguments of ${args.length} bytes do not fit a command of ${maxCommandBytes}`
        throw new NitroError('RequestTooLarge', message, { details: { limit: maxCommandBytes } })
      }
      if (kind === 'write') checkCommand(encoded({ program, method, args: args.subarray(0, 0) }))
      return true
    } catch (error) {
      this.fail(request, error)
      return false
    }
  }

  protected override again(request: R): void {
    const tag = this.inFlight.add(request)
    request.tag = tag
    this.options.sender.submit({
      isUrgent: request.program === 'session' || request.isRenewal,
      sizeBytes: request.args.length,
      isOpen: () => request.tag === tag,
      encode: () => {
        request.uncertain = request.kind === 'write'
        return encoded(this.commandOf(request))
      },
      answered: (outcome, receipt) => this.answered(request, outcome, receipt),
      failed: (error) => this.failed(tag, error),
    })
  }

  private answered(request: R, { isStored, result }: Outcome, receipt: () => Uint8Array): void {
    const { onReceipt } = this.options
    const { kind, program, method, args, signal, tag } = request
    const isFinal = isStored || result[0] === okStatus || !mayPass(errorOfResult(result))
    if (onReceipt !== undefined && isFinal && !ownPrograms.has(program))
      notifyAll(undefined, [onReceipt], receipt(), {
        kind,
        program,
        method,
        args: new Uint8Array(args),
        result: new Uint8Array(result),
        signal,
      })
    request.isStored = isStored
    this.completed(tag, result)
  }

  protected override refused(request: R, error: NitroError): void {
    if (request.isStored) return this.fail(request, error)
    const { code, message, details } = error
    const retryable = mayPass(error)
    const executed = this.executed(request)
    super.refused(request, new NitroError(code, message, { details, executed, retryable, cause: error.cause }))
  }

  protected override executed(request: R): Executed {
    return request.uncertain ? 'maybe' : 'no'
  }
}

export class SessionlessRequests extends FramedRequests<SignedRequest> {
  protected override readonly optionRules = readRules

  /** Runs a query in the log. Resolves with its payload, or with what `options.reader` makes of that. */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    options?: ReadOptions & { readonly reader?: PayloadReader<unknown> },
  ): Promise<Uint8Array> {
    const request = new SignedRequest('read', program, method, args)
    request.reader = options?.reader
    return this.begin(request, options) as Promise<Uint8Array>
  }

  command(program: string, method: string, args: Uint8Array, options?: RequestOptions): Promise<Uint8Array> {
    return this.begin(new SignedRequest('write', program, method, args), options) as Promise<Uint8Array>
  }

  protected override enter(request: SignedRequest): void {
    if (this.check(request)) this.again(request)
  }

  protected override commandOf({ kind, program, method, args }: SignedRequest): Command {
    if (kind === 'write') return { program, method, args }
    // Only a read that is in the log after this moment can have this nonce, so its answer is not stale.
    const nonce = this.random.bytes(queryNonceBytes)
    return { program: 'nitro signed', method: 'query', args: encodeSignedQueryArgs({ nonce, program, method, args }) }
  }

  protected override refused(request: SignedRequest, error: NitroError): void {
    // The same bytes would be refused again. The session chooses another id and date.
    if (request.program === 'session' && dateForNextOpen(error) !== undefined) this.fail(request, error)
    else super.refused(request, error)
  }

  protected override ended(): void {}
}

export function encoded(command: Command): Uint8Array {
  const writer = new ByteWriter(command.args.length + 64)
  encodeCommand(writer, command)
  return writer.take()
}
