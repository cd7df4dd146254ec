/** Names the limit of a limiter, so that limiters with different limits get different keys. */

/** What the limiters pass to `init`. */
export interface LimitOptions {
  /** Always 0 with express-slow-down. */
  readonly limit?: unknown
  /** The limit of express-rate-limit 6. */
  readonly max?: unknown
  /** The limit of express-slow-down 2. */
  readonly delayAfter?: unknown
  readonly requestPropertyName?: unknown
  readonly handler?: (request: object, response: object, next: () => void) => unknown
}

/** The name is part of the keys. A limit that is not known in advance is `some`, or `0` with express-slow-down. */
export function limitName(options: LimitOptions): string {
  if (options.limit !== 0) return numberText(options.limit ?? options.max) ?? 'some'
  const delayAfter = numberText(options.delayAfter ?? askForDelayAfter(options))
  return delayAfter === undefined ? '0' : `delay-${delayAfter}`
}

/** The number of hits above which the limiter refuses. Undefined for a function, and for express-slow-down, which only delays. */
export function refusalLimit({ limit, max }: LimitOptions): number | undefined {
  const most = Number(numberText(limit ?? max))
  return most > 0 ? most : undefined
}

/** A limit that comes from the environment is a string. */
function numberText(limit: unknown): string | undefined {
  const isNumber = (typeof limit === 'number' || typeof limit === 'string') && !Number.isNaN(Number(limit))
  return isNumber ? String(Number(limit)) : undefined
}

/** express-slow-down 3 does not pass its limit on. Its handler writes it into a request, at once if it is no function. */
function askForDelayAfter({ requestPropertyName, handler }: LimitOptions): unknown {
  if (requestPropertyName !== 'slowDown' || typeof handler !== 'function') return undefined
  const slowDown = { used: -Infinity, limit: undefined }
  const ask = async (): Promise<unknown> => handler({ slowDown }, {}, () => {})
  ask().catch(() => {})
  return slowDown.limit
}
