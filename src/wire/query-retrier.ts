/**
 * Queries over an unreliable channel. Queries change nothing, so every attempt that failed in a retryable way is simply
 * repeated until the deadline.
 */
import { NitroError } from '../../base/index.ts'
import type { Executed } from '../../base/index.ts'
import type { Caller } from '../../execution/codec.ts'
import { readRules } from '../api/codec.ts'
import type { Consistency, ReadOptions } from '../api/index.ts'
import { consistencies } from './batches.ts'
import type { QueryChannel } from './channel.ts'
import { MachineRequests, Request } from './requests.ts'
import type { PayloadReader, RequestsOptions } from './requests.ts'

/** Options that the engines use among themselves, beyond the public ones. */
interface ReadingOptions extends ReadOptions {
  /** Reads the payload in the frame. It must not keep a view: the memory may be overwritten after it has returned. */
  readonly reader?: PayloadReader<unknown>
}

class PendingQuery extends Request<unknown> {
  readonly consistency: Consistency
  readonly caller: Caller | undefined

  constructor(program: string, method: string, args: Uint8Array, consistency: Consistency, caller: Caller | undefined) {
    super(program, method, args)
    this.consistency = consistency
    this.caller = caller
  }
}

export interface QueryRetrierOptions extends RequestsOptions {
  readonly channel: QueryChannel
}

/** Repeats queries until they are answered, their deadline passes, or they are aborted. */
export class QueryRetrier extends MachineRequests<PendingQuery> {
  protected override readonly optionRules = readRules
  private readonly channel: QueryChannel

  constructor(options: QueryRetrierOptions) {
    super(options)
    this.channel = options.channel
  }

  /**
   * Runs a query and resolves with the payload of its result. `args` must not change before the promise is settled. With `caller`, the
   * query runs for that user instead of the channel's own user.
   * Throws what the program answers, `Timeout`, `Overloaded`, `InvalidArgument`, `Closed`, or `signal.reason`.
   */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    options?: ReadingOptions,
    caller?: Caller,
  ): Promise<Uint8Array> {
    const consistency = options?.consistency ?? 'linearizable'
    // A misspelt level must not silently become the weaker level.
    if (!consistencies.includes(consistency)) {
      const message = `consistency is ${JSON.stringify(consistency)}; it must be linearizable, leased or committed`
      return Promise.reject(new NitroError('InvalidArgument', message))
    }
    const request = new PendingQuery(program, method, args, consistency, caller)
    request.reader = options?.reader
    return this.begin(request, options) as Promise<Uint8Array>
  }

  protected override enter(request: PendingQuery): void {
    this.again(request)
  }

  protected override again(request: PendingQuery): void {
    const { program, method, args, consistency, caller } = request
    const leftMs = Math.max(1, request.deadlineMs - this.clock.monotonicMs())
    request.tag = this.inFlight.add(request)
    this.channel.query(program, method, args, consistency, leftMs, this, request.tag, caller)
  }

  protected override ended(): void {}

  protected override executed(): Executed {
    return 'no'
  }
}

/** Whether a read must see every acknowledged write. It is false for a misspelt level, which {@link QueryRetrier} refuses. */
export function needsNewestState(options: ReadOptions | undefined): boolean {
  const consistency = options?.consistency ?? 'linearizable'
  return consistency === 'linearizable' || consistency === 'leased'
}
