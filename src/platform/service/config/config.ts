/**
 * Implements `app.config()`: watches the configuration sources, merges their values, and validates the result with a
 * schema.
 */
import { isDeepStrictEqual } from 'node:util'
import { NitroError, OptionRules, checkList, checkObject, messageOf } from '../../../../base/index.ts'
import { Pacer } from '../../../waiting/index.ts'
import { jsonSchemaOf } from '../definition/json-schema.ts'
import type { Config, ConfigOptions } from './api.ts'
import { isBranch, valueAt } from './merge.ts'
import { misreadTexts } from './misread-texts.ts'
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
  private readonly onClosed: () => void
  private readonly stop = new AbortController()
  /** The latest layer of each source, in order. Undefined until the source has loaded. */
  private readonly layers: (Layer | undefined)[] = []
  /** The secret paths of each source. */
  private readonly secrets: Secrets[] = []
  private accepted: AcceptedValue<T> | undefined
  /** The merged values that the schema rejected last, kept so that the rejection is logged only once. */
  private refused: unknown
  /** The warnings about the current value, which are not logged again. */
  private warnings: ReadonlySet<string> = new Set()
  /** Whether the values were never merged, or a source has changed since. */
  private isStale = true
  private isReloading = false
  private changed: Promise<void>
  private notify: () => void = () => undefined

  constructor(ports: ConfigPorts, options: ConfigOptions<T>, onClosed: () => void) {
    this.ports = ports
    this.options = options
    this.onClosed = onClosed
    this.changed = this.nextChange()
  }

  get value(): T {
    return (this.accepted as AcceptedValue<T>).value
  }

  async begin(): Promise<void> {
    const { schema, sources = this.ports.defaultSources() } = this.options
    const ports = {
      ...this.ports,
      signal: this.stop.signal,
      schema: schema === undefined ? {} : jsonSchemaOf(schema, 'input'),
    }
    await Promise.all(sources.map((source, at) => source.follow((...given) => this.take(at, ...given), ports)))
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
   * Merges and validates, and repeats if a source changed meanwhile. Throws only if the schema rejects the first value.
   */
  private async reload(): Promise<void> {
    this.isReloading = true
    try {
      while (this.isStale && !this.stop.signal.aborted) {
        this.isStale = false
        const trees = this.mergeLayers()
        const merged = trees.at(-1)
        const { accepted, refused } = this
        this.refused = undefined
        if (accepted !== undefined && isDeepStrictEqual(merged, accepted.merged)) continue
        try {
          const value = await validateConfig(
            this.options.schema,
            merged,
            this.secrets.flat(),
            (path) => this.placeOf(trees, path),
            this.ports.largeIntegers,
          )
          this.accept({ merged, value })
          this.warnOfTexts(trees)
        } catch (error) {
          this.refused = merged
          if (this.isStale || isDeepStrictEqual(merged, refused)) continue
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

  /** Names the source that changed a value last. An object has none, since it can be merged from several. */
  private placeOf(trees: readonly unknown[], path: readonly PropertyKey[]): string | undefined {
    const value = valueAt(trees.at(-1), path)
    if (value === undefined || isBranch(value)) return undefined
    const at = trees.findLastIndex((tree) => !Object.is(valueAt(tree, path), value))
    return this.options.sources?.[at]?.place
  }

  private warnOfTexts(trees: readonly unknown[]): void {
    const logged = this.warnings
    this.warnings = new Set(misreadTexts(trees, this.value))
    for (const reason of this.warnings) {
      if (!logged.has(reason)) this.ports.logger.warn({ reason }, 'a value of the configuration may be misread')
    }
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
