/**
 * The HTTP gateway's cache of endpoint descriptions. It fetches an app's description on the first call, and again after
 * the app's instances change.
 */
import { NitroError } from '../../../../../base/index.ts'
import { describeEndpoint } from '../../../service/gateway.ts'
import type { App, Description, EndpointDescription, MaybePromise } from '../../../service/gateway.ts'

/** Calls wait for the description, so a hung instance must not block them for long. */
const describeTimeoutMs = 3_000

interface CacheEntry {
  description: Description | undefined
  endpoints: ReadonlyMap<string, EndpointDescription>
  pending: Promise<Description> | undefined
  /** Counts changes of the instances. */
  changes: number
  /** The value of `changes` when the description was requested. */
  describedAt: number
}

export class Descriptions {
  private readonly app: Pick<App, 'call'>
  private readonly renewed: () => void
  private readonly byService = new Map<string, CacheEntry>()

  constructor(app: Pick<App, 'call'>, renewed: () => void) {
    this.app = app
    this.renewed = renewed
  }

  /** If the service does not answer, returns its previous description, or rejects if there is none. */
  of(service: string): MaybePromise<Description> {
    let cached = this.byService.get(service)
    if (cached === undefined) {
      cached = { description: undefined, endpoints: new Map(), pending: undefined, changes: 0, describedAt: -1 }
      this.byService.set(service, cached)
    }
    if (cached.description !== undefined && cached.describedAt === cached.changes) return cached.description
    return (cached.pending ??= this.ask(service, cached))
  }

  /** Looks up a cached endpoint. Both names must be canonical. */
  endpoint(service: string, endpoint: string): EndpointDescription | undefined {
    return this.byService.get(service)?.endpoints.get(endpoint)
  }

  changed(service: string): void {
    const cached = this.byService.get(service)
    if (cached !== undefined) cached.changes++
  }

  forget(service: string): void {
    this.byService.delete(service)
  }

  private async ask(service: string, cached: CacheEntry): Promise<Description> {
    const { changes } = cached
    try {
      const options = { idempotent: true, timeoutMs: describeTimeoutMs }
      const description = checked(service, await this.app.call(service, describeEndpoint, undefined, options))
      cached.endpoints = new Map(description.endpoints.map((one) => [one.name, one]))
      cached.describedAt = changes
      cached.description = description
      return description
    } catch (error) {
      if (cached.description !== undefined) return cached.description
      throw notRun(error)
    } finally {
      cached.pending = undefined
      this.renewed()
    }
  }
}

/** Sets `executed: 'no'`, because the caller's own call has not been sent. */
function notRun(error: unknown): unknown {
  if (!(error instanceof NitroError) || error.executed === 'no') return error
  return new NitroError(error.code, error.message, { executed: 'no', cause: error })
}

function checked(service: string, response: unknown): Description {
  const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null
  const isEndpoint = (one: unknown): boolean =>
    isObject(one) && typeof one['name'] === 'string' && isObject(one['input']) && isObject(one['output'])
  const endpoints = isObject(response) ? response['endpoints'] : undefined
  if (Array.isArray(endpoints) && endpoints.every(isEndpoint)) return response as Description
  throw new NitroError('Unavailable', `${service} does not describe its endpoints`)
}
