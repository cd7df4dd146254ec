/** Calls the function that an application has given as `token`. With `agree`, the logins at all members share its calls. */
import { NitroError, bindContext } from '../../../base/index.ts'
import { Reporter, inTime, pause, reasonOf } from '../../waiting/index.ts'
import type { ClientSettings } from '../options.ts'

/** The least time between two calls, so that a refused client does not flood the provider of its tokens. */
const gapMs = 1_000

export class TokenSource {
  private readonly get: () => string | Promise<string>
  private readonly closing = new AbortController()
  private latest: string | undefined
  private asking: Promise<string> | undefined
  private askedMs = -Infinity

  constructor(get: () => string | Promise<string>) {
    this.get = bindContext(get)
  }

  /** The token that follows `last`, which the caller got before. Throws `Unavailable` if the function fails, and `Closed`. */
  async next(settings: ClientSettings, last: string | undefined): Promise<string> {
    if (this.latest !== undefined && this.latest !== last) return this.latest
    return (this.asking ??= this.ask(settings).finally(() => (this.asking = undefined)))
  }

  private async ask({ ports: { clock, scheduler }, timeoutMs, logger }: ClientSettings): Promise<string> {
    const { get } = this
    const { signal } = this.closing
    const waitMs = this.askedMs + gapMs - clock.monotonicMs()
    if (waitMs > 0) await pause(scheduler, waitMs, signal)
    signal.throwIfAborted()
    this.askedMs = clock.monotonicMs()
    try {
      const token = await inTime(scheduler, timeoutMs, get(), signal, () => new Error(`no token in ${timeoutMs} ms`))
      if (typeof token !== 'string' || token === '')
        throw new Error(
          `it must return the token as a string, but its result is ${token === '' ? 'empty' : `of type ${typeof token}`}`,
        )
      this.latest = token
      return token
    } catch (cause) {
      signal.throwIfAborted()
      const message = 'the function of the option token has failed'
      new Reporter(logger).warn(message, { reason: reasonOf(cause) })
      throw new NitroError('Unavailable', `${message}: ${reasonOf(cause)}`, { executed: 'no', cause })
    }
  }

  close(): void {
    this.closing.abort(new NitroError('Closed', 'the client was closed'))
  }
}
