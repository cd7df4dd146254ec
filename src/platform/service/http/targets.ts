/** Resolves the path or the `Micro-Endpoint` header of an HTTP request to a service endpoint. */
import { NitroError, nearestName } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Description, EndpointDescription } from '../definition/describe.ts'
import { endpointName } from '../definition/names.ts'
import { andThen } from './maybe-promise.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** The services that an HTTP listener serves. */
export interface Directory {
  /** The default service, whose name may be omitted from paths. Undefined for gateways. */
  readonly own?: string | undefined
  /** Canonical names. */
  readonly services: () => MaybePromise<readonly string[]>
  readonly describe: (service: string) => MaybePromise<Description | undefined>
  /** How long lookups may be cached. Default: indefinitely. */
  readonly cacheMs?: number | undefined
}

/** An endpoint that was found. Names are canonical. */
export interface Target {
  readonly service: string
  readonly endpoint: string
  readonly about: EndpointDescription
}

/** Access to the headers of a request. */
export interface RequestHeaders {
  /** Returns a header by its lowercase name. */
  readonly header: (name: string) => string | undefined
}

/** Finds the endpoint of a path, or of the header `Micro-Endpoint` if there is one. Throws `ServiceNotFound` and `EndpointNotFound`. */
export interface TargetFinder {
  find(path: string, named: string | undefined, request: RequestHeaders): MaybePromise<Target>
}

/** The cache is bounded, because each name has many valid spellings. */
const cacheSizeMax = 1_000

export class Targets implements TargetFinder {
  private readonly directory: Directory
  private readonly clock: Clock
  private known = new Map<string, { readonly target: Target; readonly atMs: number }>()

  constructor(directory: Directory, clock: Clock) {
    this.directory = directory
    this.clock = clock
  }

  find(path: string, named?: string): MaybePromise<Target> {
    const typed = named ?? path
    const { cacheMs = Infinity } = this.directory
    const known = this.known.get(typed)
    if (known !== undefined && (cacheMs === Infinity || this.clock.monotonicMs() - known.atMs < cacheMs))
      return known.target
    return andThen(this.search(wordsOf(path, named)), (target) => {
      if (this.known.size >= cacheSizeMax) this.known = new Map()
      this.known.set(typed, { target, atMs: this.clock.monotonicMs() })
      return target
    })
  }

  private search(words: readonly string[]): MaybePromise<Target> {
    const { directory } = this
    const [first = '', ...rest] = words
    if (first === '') {
      throw new NitroError('ServiceNotFound', 'the path names no service: POST /SERVICE/METHOD, or send Micro-Endpoint')
    }
    return andThen(directory.services(), (services) => {
      const service = services.includes(first)
        ? first
        : services.find((name) => normalizeName(name) === normalizeName(first))
      if (service !== undefined) {
        return andThen(directory.describe(service), (description) =>
          present(inService(service, description, rest.length === 0 ? 'call' : rest.join('.'))),
        )
      }
      const { own } = directory
      if (own === undefined) throw noService(first, services)
      return andThen(directory.describe(own), (description) => {
        const found = inService(own, description, words.join('.'))
        if (!(found instanceof NitroError)) return found
        const names = description?.endpoints.map(({ name }) => name.split('.')[0] as string) ?? []
        throw names.includes(normalizeName(first)) ? found : noService(first, [...services, ...names])
      })
    })
  }
}

/** The words of a path: `/greet.v1.Greeter/Hello` is `Greeter` and `Hello`. */
function wordsOf(path: string, named: string | undefined): readonly string[] {
  if (named !== undefined) return named.split('.').map((word) => word.trim())
  let decoded = path
  try {
    decoded = decodeURIComponent(path)
  } catch {
    // An undecodable path is not a valid name, so the lookup will fail.
  }
  const words = decoded.replace(/^\/+|\/+$/g, '').split('/')
  const [first = ''] = words
  if (words.length === 1) return first.split('.')
  return [first.slice(first.lastIndexOf('.') + 1), ...words.slice(1)]
}

/**
 * Returns the first of {@link wordsOf}, the service name. It has a fast path, because a gateway calls it twice per
 * request.
 */
export function firstWordOf(path: string, named: string | undefined): string {
  const end = path.indexOf('/', 1)
  const word = path.slice(1, end < 0 ? undefined : end)
  return named === undefined && /^[\w-]+$/.test(word) ? word : (wordsOf(path, named)[0] ?? '')
}

/** Normalizes a name for comparison, ignoring case, dashes and underscores. */
export function normalizeName(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '')
}

function inService(service: string, description: Description | undefined, typed: string): Target | NitroError {
  const endpoints = description?.endpoints ?? []
  let endpoint = typed
  try {
    endpoint = endpointName(service, typed)
    const about = endpoints.find(({ name }) => endpointName(service, name) === endpoint)
    if (about !== undefined) return { service, endpoint, about }
  } catch {
    // An invalid name is reported as not found.
  }
  const near = nearestName(
    endpoint,
    endpoints.map(({ name }) => name),
  )
  const hint = near === undefined ? '' : `; did you mean ${near}?`
  return new NitroError('EndpointNotFound', `${service} has no endpoint ${quoted(endpoint)}${hint}`)
}

function present(found: Target | NitroError): Target {
  if (found instanceof NitroError) throw found
  return found
}

export function noService(typed: string, names: readonly string[]): NitroError {
  const near = nearestName(typed.toLowerCase(), names)
  const hint = near === undefined ? '' : `; did you mean ${near}?`
  return new NitroError('ServiceNotFound', `there is no service ${quoted(typed)} here${hint}`, { retryable: false })
}

function quoted(typed: string): string {
  return JSON.stringify(typed.slice(0, 100))
}
