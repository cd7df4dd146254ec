/**
 * Validates the options objects of public functions at run time, for callers that have no type checking.
 *
 * Programs often pass one object to several functions, so an unknown field is allowed unless it is evidently meant as
 * an option: it is a misspelling of an absent option or another library's name for it, or the function lists it as
 * unsupported.
 *
 * Every mistake that is recognized throws `InvalidArgument`. Programs' methods reach these checks through `Doc`, so what
 * its rules accept and refuse is a replicated result, which must not change without a flag.
 */
import { builtInTag, isBytes } from './realms.ts'
import { NitroError } from './errors.ts'
import { isTypoOf, nearestName } from './spelling.ts'
import { copyData } from './value-copies.ts'

/**
 * The type of an option's value. The function itself checks the range of the value, and all of an `any` value. `truthy` is a boolean that
 * also works as `1` or `'true'`, and `numeric` is a number that also works as text, as they come from the environment.
 */
export type OptionType =
  | 'number'
  | 'numeric'
  | 'boolean'
  | 'truthy'
  | 'string'
  | 'bytes'
  | 'object'
  | 'function'
  | 'signal'
  | 'any'

/** Fields that a function cannot honour. */
export interface UnsupportedOptions {
  readonly names: readonly string[]
  /** Applies only to values of this type. Default `any`. */
  readonly type?: OptionType
  /** `false` and `null` count as absent, except for the one that is named here. */
  readonly significant?: false | null | undefined
  /** Recognises options in which these fields are harmless. */
  readonly unless?: (options: object) => boolean
  /** What to do instead. */
  readonly advice: string
}

/** What a function refuses besides wrong types and misspelt names. */
interface Policy<Options> {
  /** Rejects every unknown field. */
  readonly strict?: boolean
  /**
   * The selectors and conditions. They may be left out, but must not be undefined or null: a value that a request
   * lacks would select the data of others, or drop the condition.
   */
  readonly defined?: readonly (keyof Options & string)[]
  /**
   * Ignores a value in place of the options, such as the name of a signal that a listener is called with. For functions
   * whose result no option changes.
   */
  readonly ignoresStrayArgument?: boolean
  readonly unsupported?: readonly UnsupportedOptions[]
}

/** A reason to object to an unknown field. */
type Objection = Omit<UnsupportedOptions, 'names'>

/** The context of a request often has a deadline, which its signal enforces. */
const deadline: UnsupportedOptions = {
  names: ['deadline'],
  unless: (options) => 'signal' in options || 'timeoutMs' in options,
  advice: 'did you mean timeoutMs?',
}

/** The names that etcd, Redis, Deno KV, LevelDB and other libraries have for our options. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  ttlMs: [
    'ex',
    'px',
    'exAt',
    'pxAt',
    'expire',
    'expires',
    'expireIn',
    'expiresIn',
    'expireAt',
    'expiresAt',
    'expiry',
    'expiration',
    'expirationTtl',
    'timeToLive',
  ],
  connectTimeoutMs: ['dialTimeout', 'connectionTimeout'],
  waitMs: ['acquireTimeout', 'waitTime', 'maxWait'],
  retainMs: ['retention', 'maxAge'],
  signal: ['abortSignal'],
  lease: ['leaseId'],
  ignoreLease: ['keepTtl'],
  prev: ['prevKv'],
  prefix: ['keyPrefix', 'withPrefix', 'startsWith'],
  start: ['from', 'gt', 'gte', 'startKey', 'after', 'cursor'],
  end: ['to', 'lt', 'lte', 'endKey', 'rangeEnd'],
  rangeEnd: ['end'],
  reverse: ['descending', 'desc'],
  sort: ['sortTarget', 'sortBy', 'orderBy'],
  revision: ['rev'],
  fromRevision: ['startRevision', 'revision', 'rev', 'since'],
  attempts: ['retries', 'maxRetries', 'maxAttempts'],
  group: ['groupId', 'groupName', 'consumerGroup', 'consumer'],
  queue: ['group', 'queueGroup'],
  timeZone: ['tz'],
  endpoints: ['hosts'],
  user: ['username'],
  uses: ['maxUses'],
  learner: ['isLearner'],
}

/** All names by which a caller may ask for a time to live. */
export const expiryNames: readonly string[] = ['ttl', ...(synonyms['ttlMs'] ?? [])]

const cachedNamesMax = 256

/** The options of a function. The compiler demands one entry for each field of `Options`. */
export class OptionRules<Options> {
  readonly types: Readonly<Record<keyof Options, OptionType>>
  private readonly known: ReadonlyMap<string, OptionType>
  private readonly policy: Policy<Options>
  /** Cached by field name, so that a reused options object does not cost a spelling comparison on every call. */
  private readonly objections = new Map<string, readonly Objection[]>()

  constructor(types: Readonly<Record<keyof Options, OptionType>>, policy: Policy<Options> = {}) {
    this.types = types
    this.known = new Map(Object.entries<OptionType>(types))
    this.policy = policy
  }

  /** Throws `InvalidArgument`, and names the function as `by`. `null` and `false`, as from `flag && { ... }`, mean no options. */
  check(options: unknown, by: string): void {
    if (options === undefined || options === null || options === false) return
    if (!isRecord(options)) return this.checkNoObject(options, by)
    if (this.known.has('schema') && '~standard' in options) {
      throw invalid(`${by} takes its schema among its options: write { schema }`)
    }
    for (const name in options) {
      const type = this.known.get(name)
      if (type === undefined) {
        this.checkUnknown(options, name, by)
        continue
      }
      const value = options[name]
      if (value !== undefined && value !== null && !hasType(value, type)) {
        throw invalid(`${name} must be ${typeNames[type]}, not ${describe(value)}`)
      }
    }
    if (this.policy.defined !== undefined) checkDefined(options, this.policy.defined, by)
  }

  /**
   * The options as they are now, for a function that reads them after it has returned. Inherited options are included.
   * Those of the type `bytes`, and those named in `deep`, are copied too. What is no object is left for {@link check}.
   */
  copy<Given>(options: Given, deep: readonly (keyof Options)[] = []): Given {
    if (!isRecord(options)) return options
    const copy: Record<string, unknown> = { ...options }
    for (const [name, type] of this.known) {
      const value = options[name]
      if (value !== undefined || name in options)
        copy[name] = type === 'bytes' || deep.includes(name as keyof Options) ? copyData(value) : value
    }
    return copy as Given
  }

  private names(): string[] {
    return [...this.known.keys()]
  }

  private checkNoObject(value: unknown, by: string): void {
    // A callback would never be called, and a signal would abort nothing.
    const isMeant = typeof value === 'function' || hasType(value, 'signal')
    if (this.policy.ignoresStrayArgument === true && !isMeant) return
    throw invalid(`${by} takes an object such as { ${this.names().slice(0, 3).join(', ')} }, not ${describe(value)}`)
  }

  private checkUnknown(options: Readonly<Record<string, unknown>>, name: string, by: string): void {
    for (const { type = 'any', advice, unless, significant } of this.objectionsTo(name)) {
      const value = options[name]
      if (value === undefined || ((value === null || value === false) && value !== significant)) continue
      if (!hasType(value, type) || unless?.(options) === true) continue
      throw invalid(`${name}: ${by} has no such option; ${advice}`)
    }
    if (this.policy.strict !== true || !Object.hasOwn(options, name)) return
    const nearest = nearestName(name, this.names())
    const advice = nearest === undefined ? `known are ${this.names().join(', ')}` : `did you mean ${nearest}?`
    throw invalid(`${name}: ${by} has no such option; ${advice}`)
  }

  private objectionsTo(name: string): readonly Objection[] {
    const cached = this.objections.get(name)
    if (cached !== undefined) return cached
    const objections = [...this.findObjections(name)]
    if (this.objections.size < cachedNamesMax) this.objections.set(name, objections)
    return objections
  }

  private *findObjections(name: string): Generator<Objection> {
    const stem = stemOf(name)
    const isSame = (other: string): boolean => stemOf(other) === stem
    const { unsupported = [] } = this.policy
    yield* unsupported.filter(({ names }) => names.some(isSame))
    if (this.known.has('timeoutMs') && deadline.names.some(isSame)) yield deadline
    // A leading underscore marks a private field of the caller.
    if (name.startsWith('_')) return
    const gap = (option: string): number => Math.abs(stemOf(option).length - stem.length)
    const closestFirst = [...this.known].sort(([one], [other]) => gap(one) - gap(other))
    for (const [option, type] of closestFirst) {
      const isSynonym = isSame(option) || synonyms[option]?.some(isSame) === true
      if (!isSynonym && !isTypoOf(stem, stemOf(option)) && !isTypoOf(name.toLowerCase(), option.toLowerCase())) continue
      // The `wallMs` of a `Doc` is a clock.
      yield option.endsWith('Ms') && option !== 'wallMs'
        ? objectionForDuration(name, option, isSynonym ? 'any' : type)
        : {
            type,
            significant: type === 'boolean' || type === 'truthy' ? false : undefined,
            unless: (options) => option in options,
            advice: `did you mean ${option}?`,
          }
    }
  }
}

/** Other libraries take durations as '5s', as dates and as objects. But a function, such as `progress`, is none. */
function objectionForDuration(name: string, option: string, type: OptionType): Objection {
  return {
    type,
    unless(options) {
      if (typeof Reflect.get(options, name) === 'function') return true
      // A `ttlMs` that is undefined must not hide a `ttl`.
      return option === `${name}Ms` ? hasType(Reflect.get(options, option), 'numeric') : option in options
    },
    advice: `did you mean ${option}? It takes milliseconds`,
  }
}

/** Checks the names in an object that overrides some of these defaults. Throws `InvalidArgument` for a misspelt name. */
export function checkOverrides(given: unknown, defaults: object, by: string): void {
  const types = Object.fromEntries(Object.keys(defaults).map((name) => [name, 'any'] as const))
  new OptionRules<Record<string, unknown>>(types).check(given, by)
}

/** Throws `InvalidArgument` if one of these fields is there, and is undefined or null. */
function checkDefined(options: Readonly<Record<string, unknown>>, names: readonly string[], by: string): void {
  for (const name of names) {
    if (!(name in options) || (options[name] !== undefined && options[name] !== null)) continue
    throw invalid(`${name} is ${options[name]}; give it a value, or leave it out if ${by} is to do without it`)
  }
}

/** Whether these arguments come from `keys.map(get)` or the like, which passes an index in place of the options. */
export function isArrayCallback(args: ArrayLike<unknown>): boolean {
  return typeof args[1] === 'number' && Array.isArray(args[2])
}

/** A name without case, separators and unit of time: `TTL`, `ttl_ms` and `ttlSeconds` all give `ttl`. */
function stemOf(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[-_]/g, '')
    .replace(/(?<=...)(?:ms|millis|milliseconds|secs?|seconds|minutes)$/, '')
}

/** Built-in objects that have no fields, so that they would read as empty options. Tags also recognise those of other realms. */
const opaqueTags =
  /^(?:\w*Array|ArrayBuffer|Promise|Map|Set|Date|RegExp|String|Number|URL|URLSearchParams|AbortSignal)$/

/** Whether a value is an object that has its content in its fields, unlike a promise or a `Map`. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false
  return value.constructor === Object || !opaqueTags.test(builtInTag(value))
}

function hasType(value: unknown, type: OptionType): boolean {
  switch (type) {
    case 'number':
      return typeof value === 'number' && !Number.isNaN(value)
    case 'signal':
      return typeof (value as { readonly addEventListener?: unknown }).addEventListener === 'function'
    case 'boolean':
      return typeof value === 'boolean' || value === 0 || value === ''
    case 'truthy':
      return hasType(value, 'boolean') || value === 1 || value === '1' || value === 'true'
    case 'numeric':
      return hasType(typeof value === 'string' ? Number(value) : value, 'number')
    case 'bytes':
      return typeof value === 'string' || isBytes(value)
    case 'string':
    case 'object':
    case 'function':
      return typeof value === type
    case 'any':
      return true
  }
}

const typeNames: Readonly<Record<OptionType, string>> = {
  number: 'a number',
  numeric: 'a number',
  boolean: 'true or false',
  truthy: 'true or false',
  string: 'a string',
  bytes: 'a string or a Uint8Array',
  object: 'an object',
  function: 'a function',
  signal: 'an AbortSignal',
  any: 'a value',
}

/** Names the type of a value, and never its content, which may be a password. */
function describe(value: unknown): string {
  if (Number.isNaN(value)) return 'NaN'
  return typeof value === 'object' ? builtInTag(value) : typeof value
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
