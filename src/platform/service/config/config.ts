/**
 * Implements `app.config()`: watches the configuration sources, merges their values, and validates the result with a
 * schema.
 */
import { isDeepStrictEqual } from 'node:util'
import { NitroError, OptionRules, checkList, checkObject, messageOf } from '../../../../base/index.ts'
import { Pacer } from '../../../waiting/index.ts'
import { jsonSchemaOf } from '../definition/json-schema.ts'
import type { Config, ConfigOptions } from './api.ts'
import { conversions } from './conversions.ts'
import { deepMerge, isBranch, treeOf, valueAt } from './merge.ts'
import { validateConfig } from './validate.ts'
import type { ConfigSource, Layer, Secrets, SourcePorts } from './source.ts'

const configRules = new OptionRules<ConfigOptions<unknown>>({ schema: 'any', sources: 'any' }, { strict: true })

export interface ConfigPorts extends Omit<SourcePorts, 'signal' | 'schema'> {
  /** Returns the sources to use if the caller gives none. */
  readonly defaultSources: () => readonly ConfigSource[]
}

/** The configurations of an app. */
export class Configs {
  private readonly ports: ConfigPorts
  private readonly open = new Set<LiveConfig<unknown>>()
  private isClosed = false

  constructor(ports: ConfigPorts) {
    this.ports = ports
  }

  /**
   * Resolves once the first value is available. Throws `InvalidArgument` if the schema rejects it or a source is
   * malformed.
   */
  async follow<T>(options: ConfigOptions<T>): Promise<Config<T>> {
    checkOptions(options)
    const config = new LiveConfig(this.ports, options, () => this.open.delete(config))
    this.open.add(config)
    if (this.isClosed) config.end()
    try {
      await config.begin()
    } catch (error) {
      config.end()
      throw error
    }
    return config
  }

  close(): void {
    this.isClosed = true
    for (const config of this.open) config.end()
  }
}

function checkOptions(options: ConfigOptions<unknown>): void {
  checkObject(options, 'what config is given', '{ schema, sources: [env()] }')
  configRules.check(options, 'config()')
  const { schema, sources = [] } = options
  if (schema !== undefined && typeof schema['~standard']?.validate !== 'function') {
    throw new NitroError('InvalidArgument', 'schema is no schema; it takes one of zod, valibot or arktype')
  }
  checkList(sources, 'sources', "[file('config.json'), env()]")
  if (sources.every((one) => typeof (Object(one) as { follow?: unknown }).follow === 'function')) return
  throw new NitroError('InvalidArgument', 'sources are made by defaults, file, env and stored')
}

interface AcceptedValue<T> {
  readonly merged: unknown
  readonly value: T
}

class LiveConfig<T> implements Config<T> {
  private readonly ports: ConfigPorts
  private readonly options: ConfigOptions<T>
  private readonly sources: readonly ConfigSource[]
  private readonly onClosed: () => void
  private readonly stop = new AbortController()
  /** The latest layer of each source, in order. Undefined until the source has loaded. */
  private readonly layers: (Layer | undefined)[] = []
  /** The secret paths of each source. */
  private readonly secrets: Secrets[] = []
  private accepted: AcceptedValue<T> | undefined
  /** The merged values that were rejected last, or the reason if they could not be merged. Kept so that the rejection is logged only once. */
  private refused: unknown
  /** Whether the values were never merged, or a source has changed since. */
  private isStale = true
  private isReloading = false
  private changed: Promise<void>
  private notify: () => void = () => undefined

  constructor(ports: ConfigPorts, options: ConfigOptions<T>, onClosed: () => void) {
    this.ports = ports
    this.options = options
    this.sources = options.sources ?? ports.defaultSources()
    this.onClosed = onClosed
    this.changed = this.nextChange()
  }

  get value(): T {
    return (this.accepted as AcceptedValue<T>).value
  }

  async begin(): Promise<void> {
    const { schema } = this.options
    const ports = {
      ...this.ports,
      signal: this.stop.signal,
      schema: schema === undefined ? {} : jsonSchemaOf(schema, 'input'),
    }
    await Promise.all(this.sources.map((source, at) => source.follow((...given) => this.take(at, ...given), ports)))
    await this.reload()
    if (this.stop.signal.aborted) throw new NitroError('Closed', 'the app was closed')
  }

  private take(at: number, layer: Layer, secrets: Secrets = []): void {
    this.layers[at] = layer
    this.secrets[at] = secrets
    this.isStale = true
    // The first merge is left to `begin`, which waits for all sources.
    if (this.accepted !== undefined && !this.isReloading) void this.reload()
  }

  /**
   * Merges and validates, and repeats if a source changed meanwhile. Throws only if the first value is rejected.
   */
  private async reload(): Promise<void> {
    this.isReloading = true
    try {
      while (this.isStale && !this.stop.signal.aborted) {
        this.isStale = false
        const { accepted, refused } = this
        this.refused = undefined
        let merged: unknown
        try {
          const trees = this.mergeLayers()
          merged = trees.at(-1)
          if (accepted !== undefined && isDeepStrictEqual(merged, accepted.merged)) continue
          this.accept({ merged, value: await this.read(trees) })
        } catch (error) {
          this.refused = merged ?? messageOf(error)
          if (this.isStale || isDeepStrictEqual(this.refused, refused)) continue
          if (accepted === undefined) throw error
          const message = 'a change of the configuration is refused; the last value stays'
          this.ports.logger.warn({ reason: messageOf(error) }, message)
        }
      }
    } finally {
      this.isReloading = false
    }
  }

  /** Returns the merged values after each source. */
  private mergeLayers(): readonly unknown[] {
    const trees: unknown[] = [{}]
    for (const layer of this.layers) trees.push(layer?.(trees.at(-1)) ?? trees.at(-1))
    return trees
  }

  /** Names the source that changed a value last, or says why none has set it. An object has none, since it can be merged from several. */
  private placeOf(trees: readonly unknown[], path: readonly PropertyKey[]): string | undefined {
    const value = valueAt(trees.at(-1), path)
    if (value === undefined) return this.sources.map((source) => source.whyUnset?.(path)).find(Boolean)
    if (isBranch(value)) return undefined
    const at = trees.findLastIndex((tree) => !Object.is(valueAt(tree, path), value))
    return this.options.sources?.[at]?.place
  }

  /** Returns the value that the program gets. Throws `InvalidArgument`. */
  private async read(trees: readonly unknown[]): Promise<T> {
    const { schema } = this.options
    const validate = (tree: unknown): Promise<T> =>
      validateConfig(schema, tree, this.secrets.flat(), (path) => this.placeOf(trees, path))
    let tree = trees.at(-1)
    let value = await validate(tree)
    for (const conversion of conversions(trees, value, schema !== undefined)) {
      const converted = deepMerge(tree, treeOf([conversion]))
      try {
        value = await validate(converted)
        tree = converted
      } catch {
        // The schema takes only a string here.
      }
    }
    return value
  }

  private accept(accepted: AcceptedValue<T>): void {
    this.accepted = accepted
    const { notify } = this
    this.changed = this.nextChange()
    notify()
  }

  private nextChange(): Promise<void> {
    return new Promise((resolve) => {
      this.notify = resolve
    })
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    const pacer = new Pacer(this.ports)
    let seen: unknown
    for (;;) {
      await pacer.turn()
      if (this.stop.signal.aborted) return
      const { accepted, changed } = this
      if (accepted === seen) await changed
      else {
        seen = accepted
        yield (accepted as AcceptedValue<T>).value
      }
    }
  }

  end(): void {
    if (this.stop.signal.aborted) return
    this.stop.abort(new NitroError('Closed', 'the configuration is not followed any more'))
    this.notify()
    this.onClosed()
  }

  close(): Promise<void> {
    this.end()
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
