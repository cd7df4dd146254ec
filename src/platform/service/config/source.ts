/** The interface that the sources of `app.config()` implement. */
import type { Clock, Logger, Random, Scheduler } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import type { JsonSchema } from '../definition/describe.ts'
import type { Host } from '../host.ts'

/**
 * A string from an untyped source, such as an environment variable. It is converted if the schema rejects it,
 * because only the schema knows whether `8080` is a number or a string.
 */
export class LooseText {
  readonly text: string
  /** Where the string came from, for error messages. */
  readonly place: string

  constructor(text: string, place: string) {
    this.text = text
    this.place = place
  }
}

/** A variable such as `REDIS_PORT=tcp://10.0.0.7:6379`, which Kubernetes sets unasked. If the schema rejects it, it is ignored. */
export class ServiceLink extends LooseText {
  /** The value of the earlier sources. */
  readonly replaced: unknown

  constructor(text: string, place: string, replaced: unknown) {
    super(text, place)
    this.replaced = replaced
  }
}

/** Merges a source's values over the values of the earlier sources. */
export type Layer = (below: unknown) => unknown

/** The paths of values that no error and no log may show. */
export type Secrets = readonly (readonly string[])[]

/** The dependencies that the app provides to a source. */
export interface SourcePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly host: Host
  readonly logger: Logger
  /** Aborts when the configuration is closed. */
  readonly signal: AbortSignal
  /** The JSON Schema of the configuration, or `{}` if none is available. */
  readonly schema: JsonSchema
  /** The store of the app. Waits while the cluster is out of reach. */
  readonly store: () => Promise<Store>
}

/** A source of values for `app.config`: made by `defaults`, `file`, `env` and `stored`. */
export interface ConfigSource {
  /** Names the source in errors about its values, such as `file shop.yaml`. */
  readonly place?: string
  /** Says why the source leaves a field unset on purpose, for the error about its absence. */
  whyUnset?(path: readonly PropertyKey[]): string | undefined
  /**
   * Passes the source's values to `take`, initially and after each change. Resolves after the first time, or rejects if
   * the values can't be loaded. Later errors are logged, and the last values are kept.
   */
  follow(take: (layer: Layer, secrets?: Secrets) => void, ports: SourcePorts): Promise<void>
}
