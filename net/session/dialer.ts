/** Maintains a session to one address, and reconnects with exponential backoff and jitter whenever it is lost. */
import {
  OptionRules,
  assert,
  backoffMs,
  fraction,
  isError,
  isNitroError,
  messageOf,
  type NitroError,
  type Random,
  type Scheduler,
  type Timer,
} from '../../base/index.ts'
import { connectSession } from './handshake.ts'
import type { Hello } from './hello.ts'
import { dialOverlapping } from './overlapping-dials.ts'
import type { Session } from './session.ts'
import type { Link, Transport } from '../link/transport.ts'

const dialerRules = /* @__PURE__ */ new OptionRules<DialerOptions>({
  transport: 'any',
  scheduler: 'any',
  random: 'any',
  address: 'any',
  hello: 'any',
  verify: 'function',
  believes: 'function',
  up: 'function',
  down: 'function',
  refused: 'function',
  timeoutMs: 'numeric',
  backoffMinMs: 'numeric',
  backoffMaxMs: 'numeric',
  slowRetryMs: 'numeric',
  overlapMs: 'numeric',
})

/** Options of a {@link Dialer}. */
export interface DialerOptions {
  readonly transport: Transport
  readonly scheduler: Scheduler
  readonly random: Random
  /** The first address, `host:port`. */
  readonly address: string
  /** Our hello for a new link. It is asked for at each attempt, because bootstrap facts change. */
  hello(link: Link): Hello
  /** Returns an error if the other side is not the expected one. */
  verify(theirs: Hello, link: Link): NitroError | undefined
  /** As in `ConnectOptions`. */
  believes?(refusal: NitroError, link: Link): boolean
  /** A session is up. It must be started inside this call, or its end is never noticed. */
  up(session: Session): void
  /** The session that was up has ended. */
  down(error: NitroError | undefined): void
  /**
   * An attempt failed. `permanent` is true for refusals that do not go away by dialing again
   * (see {@link isPermanentRefusal}); after them the pause is `slowRetryMs`.
   */
  refused(error: NitroError, permanent: boolean): void
  /** Time limit for the connection, and the same again for the handshake. Default 2,000. */
  readonly timeoutMs?: number
  /** Upper bound of the first pause; the bound doubles with each failure. Default 50. */
  readonly backoffMinMs?: number
  /** The highest that this bound can get. Too low floods a node that is coming back; too high delays its return. Default 2,000. */
  readonly backoffMaxMs?: number
  /** Pause after a permanent refusal. Default 10,000. */
  readonly slowRetryMs?: number
  /** While a dial has no answer, another one begins beside it at this interval. Default 0: one dial at a time. */
  readonly overlapMs?: number
}

const permanentCodes: ReadonlySet<string> = /* @__PURE__ */ new Set([
  'WrongCluster',
  'DuplicateName',
  'IdentityLost',
  'UnsupportedVersion',
  'UnsupportedFormat',
  'MemberUnknown',
  'MemberExists',
  'Removed',
  'InvalidArgument',
  'CertificateInvalid',
  'CertificateRevoked',
  'EncryptionRequired',
  'InviteInvalid',
])

/** Whether an attempt failed for a reason that only an operator, or a change of configuration, can remove. */
export function isPermanentRefusal(error: NitroError): boolean {
  return permanentCodes.has(error.code)
}

/** Dials until stopped. Full jitter: each pause is uniform in [0, bound), so that nodes do not dial in step. */
export class Dialer {
  private readonly options: DialerOptions
  private currentAddress: string
  private currentSession: Session | undefined
  private failures = 0
  private timer: Timer | undefined
  private attempt: AbortController | undefined
  private stopped = true

  constructor(options: DialerOptions) {
    dialerRules.check(options, 'Dialer')
    this.options = options
    this.currentAddress = options.address
  }

  /** The address that it dials. */
  get address(): string {
    return this.currentAddress
  }

  /** The session that is up, if any. */
  get session(): Session | undefined {
    return this.currentSession
  }

  /** Begins. Callbacks come later, never from inside this call. */
  start(): void {
    assert(this.stopped, 'a dialer is started once')
    this.stopped = false
    this.dialAfter(0)
  }

  /** Dials another address from then on. A session to the old address is closed. */
  setAddress(address: string): void {
    if (address === this.currentAddress) return
    this.currentAddress = address
    this.failures = 0
    if (this.stopped) return
    this.cancel()
    const session = this.currentSession
    if (session !== undefined) session.close()
    else this.dialAfter(0)
  }

  /**
   * Makes one attempt to replace the session that is up, which stays open meanwhile. `isNeeded` is asked when the new
   * link is connected, before the other side learns who has dialed. The new session is reported by `up`, without a `down`
   * for the old one. Does nothing without a session, or during another attempt.
   */
  replace(isNeeded: () => boolean): void {
    if (!this.stopped && this.currentSession !== undefined && this.attempt === undefined) void this.dial(isNeeded)
  }

  /**
   * Stops dialing, aborts the pending attempt and closes the session. The session's `close` and `down` are still
   * called.
   */
  stop(): void {
    this.stopped = true
    this.cancel()
    this.currentSession?.close()
  }

  private cancel(): void {
    this.timer?.cancel()
    this.attempt?.abort()
    this.attempt = undefined
  }

  private dialAfter(delayMs: number): void {
    this.cancel()
    this.timer = this.options.scheduler.after(delayMs, () => void this.dial())
  }

  private async dial(isNeeded?: () => boolean): Promise<void> {
    const { transport, scheduler, timeoutMs = 2_000, overlapMs = 0 } = this.options
    const dial = (signal: AbortSignal): Promise<Link> => transport.dial(this.currentAddress, { timeoutMs, signal })
    const attempt = new AbortController()
    this.attempt = attempt
    let session: Session
    try {
      const link = await (overlapMs > 0
        ? dialOverlapping(dial, scheduler, overlapMs, attempt.signal)
        : dial(attempt.signal))
      if (attempt.signal.aborted) return link.close()
      if (this.currentSession !== undefined && isNeeded?.() === false) {
        this.attempt = undefined
        return link.close()
      }
      session = await connectSession(link, this.options.hello(link), {
        scheduler,
        timeoutMs,
        verify: (theirs) => this.options.verify(theirs, link),
        believes: (refusal) => this.options.believes?.(refusal, link) ?? true,
      })
    } catch (thrown) {
      if (attempt.signal.aborted) return
      // Forget the finished attempt. Otherwise the next one would abort it, which costs more than the attempt itself.
      this.attempt = undefined
      this.failed(asNitroError(thrown))
      return
    }
    if (attempt.signal.aborted) return session.close()
    this.connected(session)
  }

  private connected(session: Session): void {
    this.attempt = undefined
    this.currentSession?.close()
    this.currentSession = session
    // Only a session that lasts counts as a success, or a peer that crashes after each connection would be dialed in a tight loop.
    const settled = this.options.scheduler.after(this.options.backoffMaxMs ?? 2_000, () => {
      this.failures = 0
    })
    session.onClose((error) => {
      settled.cancel()
      if (this.currentSession !== session) return
      this.currentSession = undefined
      this.options.down(error)
      if (!this.stopped && this.attempt === undefined) this.dialAfter(this.pause())
    })
    this.options.up(session)
  }

  private failed(error: NitroError): void {
    const permanent = isPermanentRefusal(error)
    if (this.currentSession === undefined)
      this.dialAfter(permanent ? (this.options.slowRetryMs ?? 10_000) : this.pause())
    this.options.refused(error, permanent)
  }

  private pause(): number {
    const { random, backoffMinMs = 50, backoffMaxMs = 2_000 } = this.options
    return fraction(random) * backoffMs(backoffMinMs, backoffMaxMs, this.failures++)
  }
}

/** Returns a NitroError, which leads to another attempt; throws anything else, because that is a bug and must surface. */
function asNitroError(thrown: unknown): NitroError {
  if (isNitroError(thrown)) return thrown
  throw isError(thrown) ? thrown : new Error(messageOf(thrown))
}
