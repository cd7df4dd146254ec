/**
 * The simulator's watch workload: long watches of keys, prefixes and everything, from the current or a past revision.
 * Some have little flow-control credit and slow readers. Their batches are kept, and compared with the history at the
 * end.
 */
import { isNitroError, text } from '../../../../base/index.ts'
import type { Engine, Entry, Watch, WatchBatch, WatchOptions } from '../../../../src/api/index.ts'
import { createStore } from '../../../../src/store/index.ts'
import { shortPrefix } from '../../checkers/store/one-history.ts'
import type { SeenBatch, SeenRecord, WatchRecord } from '../../checkers/store/watch.ts'
import type { OperationContext, WorkloadOperation } from './operation.ts'

const watchersMax = 8
/** A small credit, which a few events use up. */
export const smallCreditBytes = 300

const subjects: readonly { readonly options: WatchOptions; readonly matches: (key: string) => boolean }[] = [
  { options: { key: 'r1' }, matches: (key) => key === 'r1' },
  { options: { key: 't/1' }, matches: (key) => key === 't/1' },
  { options: { prefix: 't/' }, matches: (key) => key.startsWith('t/') },
  { options: { prefix: 'lease/' }, matches: (key) => key.startsWith('lease/') },
  { options: { prefix: '' }, matches: (key) => key.charCodeAt(0) !== 0 },
  { options: { start: 'r2', end: 't/3' }, matches: (key) => key >= 'r2' && key < 't/3' },
]

/** Opens a watch, closes a watch, or asks a watch for its progress. */
export const watchOperation: WorkloadOperation = {
  name: 'watch',
  weight: 0.15,
  run(context) {
    const { random, shared } = context.world
    const own = shared.watchers.filter((one) => one.client === context.client.name && !one.over)
    const lot = random.between(0, 1)
    if (own.length < 2 || (lot < 0.4 && own.length < watchersMax)) open(context)
    else if (lot < 0.5) random.pick(own).close()
    else random.pick(own).watch.requestProgress()
    return Promise.resolve()
  },
}

function open(context: OperationContext): void {
  const { random, shared, coverage } = context.world
  const { options, matches } = random.pick(subjects)
  const { revision } = shared.known()
  const past = Math.max(1, revision - Math.floor(random.between(0, 60)))
  const fromRevision = random.chance(0.5) ? undefined : random.chance(0.8) ? past : revision + 5
  const filter = random.chance(0.2) ? random.pick(['put', 'delete', 'emit'] as const) : undefined
  const isSmall = random.chance(0.4)
  const wanted: WatchOptions = {
    ...options,
    prev: random.chance(0.5),
    ...(fromRevision === undefined ? {} : { fromRevision }),
    ...(filter === undefined ? {} : { filter }),
    ...(random.chance(0.3) ? { progressMs: 500 } : {}),
  }
  const { engine } = context.connection
  const store = createStore(isSmall ? withCredit(engine, smallCreditBytes) : engine, context.client.life)
  const name = `${shared.watchers.length} of ${context.client.name} on ${JSON.stringify(wanted)}`
  const pauseMs = isSmall ? random.between(20, 1_500) : random.chance(0.2) ? 300 : 0
  if (isSmall) coverage.hit('watch: slow reader')
  const watcher = new Watcher(context, name, store.watch(wanted), wanted, matches, pauseMs)
  shared.watchers.push(watcher)
  void watcher.read()
}

/** Wraps an engine so that its watches have this much credit. */
export function withCredit(engine: Engine, creditBytes: number): Engine {
  return {
    command: (...args) => engine.command(...args),
    query: (...args) => engine.query(...args),
    watch: (request, listener) => engine.watch({ ...request, creditBytes }, listener),
  }
}

/** One watch and its reader. */
export class Watcher {
  readonly client: string
  readonly watch: Watch
  over = false
  /** The revision up to which everything has come. */
  through = 0
  private readonly context: OperationContext
  readonly name: string
  private readonly wanted: WatchOptions
  private readonly matches: (key: string) => boolean
  private readonly pauseMs: number
  private readonly batches: SeenBatch[] = []

  constructor(
    context: OperationContext,
    name: string,
    watch: Watch,
    wanted: WatchOptions,
    matches: (key: string) => boolean,
    pauseMs: number,
  ) {
    this.context = context
    this.client = context.client.name
    this.name = name
    this.watch = watch
    this.wanted = wanted
    this.matches = matches
    this.pauseMs = pauseMs
  }

  close(): void {
    this.watch.close()
  }

  /** Reads batches until the watch ends. */
  async read(): Promise<void> {
    const { context, watch, wanted, name } = this
    const { coverage, violations, shared } = context.world
    try {
      const opened = await watch.opened
      const from = wanted.fromRevision ?? opened + 1
      this.through = from - 1
      this.tell(from)
      let endpoint = context.connection.endpoint
      for await (const batch of watch) {
        const now = context.connection.endpoint
        if (endpoint !== '' && now !== '' && endpoint !== now) coverage.hit('watch: begun again elsewhere')
        endpoint = now
        this.batches.push(seenBatch(batch))
        this.through = Math.max(this.through, batch.revision)
        coverage.hit(batch.events.length > 0 ? 'watch: events' : 'watch: progress')
        if (this.pauseMs > 0 && !shared.hurry) await this.rest()
      }
    } catch (error) {
      if (isNitroError(error, 'Compacted')) {
        coverage.hit('watch: overtaken by compaction')
        const compactRevision = Number(error.details['compactRevision'])
        context.world.tell({
          kind: 'lost',
          name,
          next: Math.max(this.through + 1, wanted.fromRevision ?? 0),
          compactRevision,
          coversShort: this.matches(`${shortPrefix}1`),
        })
      } else if (!isNitroError(error, 'Closed')) {
        violations.add('watch guarantees', `watch ${name} ended: ${String(error)}`)
      }
    }
    this.over = true
  }

  private rest(): Promise<void> {
    return new Promise((resolve) => {
      this.context.client.life.scheduler.after(this.pauseMs, resolve)
    })
  }

  private tell(from: number): void {
    const { name, matches, wanted, batches } = this
    const { prev = false, filter } = wanted
    const through = (): number => this.through
    const record: WatchRecord = {
      name,
      matches,
      filter,
      prev,
      from,
      batches,
      get until() {
        return through()
      },
    }
    this.context.world.tell({ kind: 'watch', watch: record })
  }
}

/** A batch in the form that checkers use. */
export function seenBatch({ revision, events }: Pick<WatchBatch, 'revision' | 'events'>): SeenBatch {
  const record = (entry: Entry | undefined): SeenRecord | undefined =>
    entry && {
      value: text(entry.value),
      createRevision: entry.createRevision,
      modRevision: entry.modRevision,
      version: entry.version,
    }
  return {
    revision,
    events: events.map((event) => ({
      type: event.type,
      key: event.keyText(),
      entry: record(event.entry),
      previous: record(event.previous),
    })),
  }
}
