/** Apps that share one place of records, under a time that the case moves. */
import { silentLogger, systemRandom } from '../../../base/index.ts'
import type { Clock, Logger } from '../../../base/index.ts'
import type { App, RecordStore } from '../../../src/platform/service/index.ts'
import { Tables } from '../../../src/platform/service/records/records.ts'

export type RecordsApp = Pick<App, 'records' | 'close'>

export interface AppParts {
  readonly clock: Clock
  readonly logger: Logger
  readonly namespace: string
}

/** A place that is tried. */
export interface RecordPlace {
  readonly store: RecordStore
  /** Makes an app that keeps its records there. Default: tables alone, with pages of three rows. */
  readonly app?: (parts: AppParts) => RecordsApp
}

export interface RecordCase {
  readonly name: string
  /** What it returns must be the same for all places. */
  readonly run: (scene: RecordScene) => Promise<unknown>
}

export class RecordScene {
  nowMs: number = Date.UTC(2030, 0, 1)
  readonly namespace: string
  readonly place: RecordPlace
  private readonly apps: RecordsApp[] = []
  private readonly warnings: string[] = []

  /** Nothing is in the namespace yet. */
  constructor(place: RecordPlace, namespace: string) {
    this.place = place
    this.namespace = namespace
  }

  /** Another app, which knows nothing of those before. */
  app(namespace: string = this.namespace): RecordsApp {
    return this.kept(this.place.app?.(this.parts(namespace)) ?? tablesOn(this.place.store, this.parts(namespace)))
  }

  /** Another app, whose way to the place leads through something that the case controls. */
  through(store: RecordStore): RecordsApp {
    return this.kept(tablesOn(store, this.parts(this.namespace)))
  }

  private parts(namespace: string): AppParts {
    const logger: Logger = {
      ...silentLogger,
      warn: (fields, message) => void this.warnings.push(`${message}: ${String(fields['reason'])}`),
    }
    return { namespace, logger, clock: { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs } }
  }

  private kept(app: RecordsApp): RecordsApp {
    this.apps.push(app)
    return app
  }

  /** How much of a table lies in the place, whether or not anybody is shown it. */
  async stored(name: string): Promise<{ readonly rows: number; readonly entries: number }> {
    const table = this.place.store.table(this.namespace, name)
    const all = { start: '\0', end: '\xff', reverse: false, limit: 10_000 }
    return { rows: (await table.rows(all)).items.length, entries: (await table.entries(all)).items.length }
  }

  /** Runs a case, and ends its apps. None of them may have had anything to warn of. */
  async run({ run }: RecordCase): Promise<unknown> {
    let answers: unknown
    try {
      answers = await run(this)
    } finally {
      await Promise.all(this.apps.map((app) => app.close()))
    }
    if (this.warnings.length > 0) throw new Error(this.warnings.join('\n'))
    return answers
  }
}

function tablesOn(store: RecordStore, { namespace, ...ports }: AppParts): RecordsApp {
  return new Tables({
    ...ports,
    random: systemRandom,
    backend: () => Promise.resolve({ store, namespace }),
    capacities: { pageRows: 3, sortedRows: 4, sortedBytes: 1 << 20 },
  })
}

export async function all<T>(found: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = []
  for await (const one of found) list.push(one)
  return list
}

export async function ids(found: AsyncIterable<{ readonly id: string }>): Promise<string[]> {
  return (await all(found)).map(({ id }) => id)
}

/** Records without a schema. */
export type Loose = Readonly<Record<string, unknown>>
