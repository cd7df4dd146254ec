/** Where values of a configuration come from, and what is made of them. */
import type { Clock, Logger, Random, Scheduler } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import type { JsonSchema } from '../definition/describe.ts'
import type { Host } from '../host.ts'

/**
 * A text that stands where no type can be written, such as in a variable. If the schema refuses it, it is read as JSON: only the schema
 * knows whether `8080` is a number or a text.
 */
export class LooseText {
  readonly text: string
  /** Where it stands, for people. */
  readonly place: string

  constructor(text: string, place: string) {
    this.text = text
    this.place = place
  }
}

/** Lays the values of a source over those of the sources before it. */
export type Layer = (below: unknown) => unknown

/** The paths of values that no error and no log may show. */
export type Secrets = readonly (readonly string[])[]

/** What a source can use. */
export interface SourcePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly host: Host
  readonly logger: Logger
  /** Aborts when nobody wants to know any more. */
  readonly signal: AbortSignal
  /** What the values must become; `{}` if the schema does not tell it. */
  readonly schema: JsonSchema
  /** The store of the app. Waits while the cluster is out of reach. */
  readonly store: () => Promise<Store>
}

/** A source of values for `app.config`: made by `defaults`, `file`, `env` and `stored`. */
export interface ConfigSource {
  /**
   * Hands its values to `take`, and again after each change. Resolves when it has done so for the first time. Rejects if there can be no
   * values. What goes wrong later is logged, and the last values stay.
   */
  follow(take: (layer: Layer, secrets?: Secrets) => void, ports: SourcePorts): Promise<void>
}
