/**
 * The HTTP gateway's cache of endpoint descriptions. It fetches an app's description on the first call, and again after
 * the app's instances change.
 */
import { NitroError } from '../../../../../base/index.ts'
import { describeEndpoint } from '../../../service/gateway.ts'
import type { App, Description, EndpointDescription, Soon } from '../../../service/gateway.ts'

/** Calls wait for the description, so a hung instance must not block them for long. */
const askMs = 3_000

interface Kept {
  description: Description | undefined
  endpoints: ReadonlyMap<string, EndpointDescription>
  asking: Promise<Description> | undefined
  /** Counts changes of the instances. */
  changes: number
  /** The value of `changes` when the description was requested. */
  describedAt: number
}

export class Descriptions {
  private readonly app: Pick<App, 'call'>
  private readonly renewed: () => void
  private readonly byService = new Map<string, Kept>()

  constructor(app: Pick<App, 'call'>, renewed: () => void) {
    this.app = app
    this.renewed = renewed
  }

  /** If the service does not answer, returns its previous description, or rejects if there is none. */
  of(service: string): Soon<Description> {
    let kept = this.byService.get(service)
    if (kept === undefined) {
      kept = { description: undefined, endpoints: new Map(), asking: undefined, changes: 0, describedAt: -1 }
      this.byService.set(service, kept)
    }
    if (kept.description !== undefined && kept.describedAt === kept.changes) return kept.description
    return (kept.asking ??= this.ask(service, kept))
  }

  /** Looks up a cached endpoint. Both names must be canonical. */
  endpoint(service: string, endpoint: string): EndpointDescription | undefined {
    return this.byService.get(service)?.endpoints.get(endpoint)
  }

  changed(service: string): void {
    const kept = this.byService.get(service)
    if (kept !== undefined) kept.changes++
  }

  forget(service: string): void {
    this.byService.delete(service)
  }

  private async ask(service: string, kept: Kept): Promise<Description> {
    const { changes } = kept
    try {
      const options = { idempotent: true, timeoutMs: askMs }
      const description = checked(service, await this.app.call(service, describeEndpoint, undefined, options))
      kept.endpoints = new Map(description.endpoints.map((one) => [one.name, one]))
      kept.describedAt = changes
      kept.description = description
      return description
    } catch (error) {
      if (kept.description !== undefined) return kept.description
      throw notRun(error)
    } finally {
      kept.asking = undefined
      this.renewed()
    }
  }
}

/** Sets `executed: 'no'`, because the caller's own call has not been sent. */
function notRun(error: unknown): unknown {
  if (!(error instanceof NitroError) || error.executed === 'no') return error
  return new NitroError(error.code, error.message, { executed: 'no', cause: error })
}

function checked(service: string, told: unknown): Description {
  const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null
  const isEndpoint = (one: unknown): boolean =>
    isObject(one) && typeof one['name'] === 'string' && isObject(one['input']) && isObject(one['output'])
  const endpoints = isObject(told) ? told['endpoints'] : undefined
  if (Array.isArray(endpoints) && endpoints.every(isEndpoint)) return told as Description
  throw new NitroError('Unavailable', `${service} does not describe its endpoints`)
}
