/**
 * Runs random requests against event streams with tiny limits. Compares them with a model that keeps everything, and
 * with a second machine that flushes and restarts at other times.
 */
import * as fc from 'fast-check'
import { deepStrictEqual as same, ok, rejects } from 'node:assert'
import { text } from '../../base/index.ts'
import { partitionOf } from '../../execution/index.ts'
import type { StreamSizes } from '../../execution/index.ts'
import { StreamHarness } from './streams-harness.ts'

const stream = fc.constantFrom('n/a', 'n/b', 'n/c')
const few = (most: number) => fc.integer({ min: 0, max: most })
const maybe = <T>(one: fc.Arbitrary<T>) => fc.option(one, { nil: undefined })
const event = fc.record({
  value: fc.string({ maxLength: 60, size: 'max' }),
  key: maybe(fc.constantFrom('k', 'l', 'm')),
  id: maybe(fc.constantFrom('1', '2', '3', '4', '5', 'long'.repeat(20), `${'long'.repeat(20)}er`)),
})
export const step = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({ kind: fc.constant('append'), stream, events: fc.array(event, { minLength: 1 }) }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constantFrom('seal', 'write', 'flushed', 'restart') }) },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('read'),
      stream,
      from: few(40),
      maxBytes: few(200),
      partition: maybe(few(7)),
    }),
  },
  fc.record({ kind: fc.constant('since'), stream, agoMs: few(300) }),
  fc.record({ kind: fc.constant('set'), stream, retainBytes: few(600), retainMs: few(400) }),
  fc.record({ kind: fc.constant('pass'), ms: few(200), wrongByMs: few(100) }),
  fc.record({ kind: fc.constant('move'), stream, partition: few(7), next: few(20) }),
  fc.record({ kind: fc.constantFrom('remove', 'ungroup'), stream }),
)
export const sizes = fc.record({
  blockBytes: fc.constantFrom(2, 64, 200),
  pieceBytes: fc.constantFrom(2, 5, 64),
  openBytes: fc.constantFrom(2, 100, 1000),
  ids: fc.integer({ min: 2, max: 5 }),
})

type Step = typeof step extends fc.Arbitrary<infer One> ? One : never
type ModelEvent = {
  value: string
  key: string | undefined
  id: string | undefined
  sequence: number
  atMs: number
  logMs: number
}

export class Run {
  readonly box: StreamHarness
  readonly twin: StreamHarness
  private readonly sizes: Partial<StreamSizes> & { ids: number }
  private readonly events = new Map<string, ModelEvent[]>()
  private readonly places = new Map<string, number[]>()
  private phase: 'idle' | 'sealed' | 'written' = 'idle'

  constructor(streamSizes: Run['sizes']) {
    this.sizes = streamSizes
    this.box = new StreamHarness({ streamSizes, cacheBytes: 1024 })
    this.twin = new StreamHarness({ streamSizes })
    this.box.ran = (command, result) => {
      same(this.twin.apply([command], this.box.logTime, this.box.wallTime), [result])
      same(this.twin.hash(), this.box.hash())
    }
  }

  async play(one: Step): Promise<void> {
    const { box } = this
    const { streams } = box
    switch (one.kind) {
      case 'append':
        return this.append(one.stream, one.events)
      case 'read': {
        const { from, maxBytes, partition } = one
        const wanted = (await this.kept(one.stream)).filter(({ sequence, key }) => {
          const bytes = key === undefined ? undefined : new TextEncoder().encode(key)
          return sequence >= from && (partition === undefined || partitionOf(bytes, sequence, 8) === partition)
        })
        return this.expectRead(
          one.stream,
          { from, maxBytes, partitions: partition === undefined ? [] : [partition] },
          wanted,
        )
      }
      case 'since': {
        const sinceMs = Math.max(0, box.wallTime - one.agoMs)
        const wanted = (await this.kept(one.stream)).filter(({ atMs }) => atMs >= sinceMs)
        return this.expectRead(one.stream, { from: new Date(sinceMs) }, wanted)
      }
      case 'set':
        return this.retaining(one.stream, () => streams.set(one.stream, one))
      case 'pass':
        box.logTime += one.ms
        box.wallTime = Math.max(0, box.logTime - one.wrongByMs)
        return
      case 'move':
        return this.move(one.stream, one.partition, one.next)
      case 'ungroup':
        return same(await streams.remove(one.stream, { group: 'g' }), this.places.delete(one.stream))
      case 'remove':
        this.places.delete(one.stream)
        return same(await streams.remove(one.stream), this.events.delete(one.stream))
      default:
        return this.disk(one.kind)
    }
  }

  disk(kind: 'seal' | 'write' | 'flushed' | 'restart'): void {
    const { box, phase } = this
    if (kind === 'seal' && phase === 'idle' && box.seal()) this.phase = 'sealed'
    if (kind !== 'seal' && phase !== 'idle') {
      box.write()
      this.phase = 'written'
      if (kind !== 'write') box.flushed()
      if (kind !== 'write') this.phase = 'idle'
    }
    if (kind !== 'restart') return
    box.flush()
    box.restart()
    same(box.hash(), this.twin.hash())
  }

  async kept(name: string): Promise<ModelEvent[]> {
    const { first = 1 } = (await this.box.streams.status(name)) ?? {}
    return (this.events.get(name) ?? []).slice(first - 1)
  }

  async expectRead(name: string, options: Parameters<StreamHarness['all']>[1], wanted: ModelEvent[]): Promise<void> {
    const read = await this.box.all(name, options)
    const shown = (bytes: Uint8Array | undefined) => bytes && text(bytes)
    same(
      read.map(({ sequence, atMs, value, key, id }) => [sequence, atMs, text(value), shown(key), shown(id)]),
      wanted.map(({ sequence, atMs, value, key, id }) => [sequence, atMs, value, key, id]),
    )
  }

  private append(name: string, events: readonly Pick<ModelEvent, 'value' | 'key' | 'id'>[]): Promise<void> {
    const { box } = this
    return this.retaining(name, async (all) => {
      // Retention comes first, and decides which ids are still known.
      if (all.length > 0) await box.streams.set(name, {})
      const { first = 1 } = (await box.streams.status(name)) ?? {}
      const expected = events.map((one) => {
        const last = all.filter(({ id }) => id !== undefined).slice(-this.sizes.ids)
        const known = last.find(({ id, sequence }) => id === one.id && sequence >= first)
        const atMs = Math.max(all.at(-1)?.atMs ?? 0, box.wallTime)
        return known?.sequence ?? all.push({ ...one, sequence: all.length + 1, atMs, logMs: box.logTime })
      })
      same(await box.streams.append(name, events), expected)
    })
  }

  /** Runs `work`, and checks that retention dropped only events beyond the age or size limit. */
  private async retaining(name: string, work: (all: ModelEvent[]) => Promise<unknown>): Promise<void> {
    const all = this.events.get(name) ?? []
    this.events.set(name, all)
    const { first: before = 1 } = (await this.box.streams.status(name)) ?? {}
    await work(all)
    const { first = 0, next, bytes = 0, retainBytes = 0, retainMs = 0 } = (await this.box.streams.status(name)) ?? {}
    same(next, all.length + 1)
    // A block ends with the event that fills it. That event and its run take less than 200 bytes.
    ok(bytes < retainBytes + (this.sizes.blockBytes ?? 0) + 200)
    const isOld = this.box.logTime - (all[first - 2]?.logMs ?? 0) > retainMs
    same(first === before || isOld || bytes >= retainBytes, true)
  }

  private async move(name: string, partition: number, next: number): Promise<void> {
    const { streams } = this.box
    const all = this.events.get(name)
    if (all === undefined) return rejects(streams.begin(name, 'g', 1), { code: 'NotFound' })
    same(await streams.begin(name, 'g', 1), !this.places.has(name))
    const places = this.places.get(name) ?? Array.from({ length: 8 }, () => 1)
    this.places.set(name, places)
    const moving = streams.move(name, 'g', [{ partition, next }])
    if (next > all.length + 1) return rejects(moving, { code: 'InvalidArgument' })
    same(await moving, next > (places[partition] ?? 0))
    places[partition] = Math.max(next, places[partition] ?? 0)
    same(
      (await streams.status(name))?.groups[0]?.places.map((place) => place.next),
      places,
    )
  }
}
