/** A broker in memory under virtual time, with an adapter of each kind. Each request takes a millisecond each way. */
import { NitroError } from '../../../base/index.ts'
import type { BroadcastAdapter, StoredEvent, StoredStream, StreamAdapter } from '../../../src/platform/service/index.ts'
import { Wakeup, pause } from '../../../src/waiting/index.ts'
import { VirtualTime } from '../../net/schedulers.ts'

interface Log {
  id: string
  next: number
  settings: { partitions: number; retainBytes: number; retainMs: number }
  events: StoredEvent[]
  ids: Map<string, number>
}

/** Decides the fate of a request. */
export type Fault = (method: string) => 'refused' | 'unanswered' | { delayMs: number } | undefined

const sizeOf = (events: readonly StoredEvent[]) => events.reduce((sum, { value }) => sum + value.length, 0)

export class MemoryBroker {
  readonly time = new VirtualTime()
  readonly logs = new Map<string, Log>()
  readonly values = new Map<string, { value: Uint8Array; version: number }>()
  readonly subscribers = new Set<{ topic: string; queue: string | undefined; receive: (message) => void }>()
  private readonly readers = new Set<Wakeup>()
  private count = 0

  streams(fault?: Fault): StreamAdapter {
    const adapter: StreamAdapter = {
      connect: async () => {},
      describe: async (name) => this.describe(name),
      create: async (name, settings) => {
        if (!this.logs.has(name))
          this.logs.set(name, { id: `id${++this.count}`, next: 1, settings, events: [], ids: new Map() })
      },
      retain: async (stream, limits) => void Object.assign(this.logOf(stream).settings, limits),
      trim: async (stream, before) => {
        const log = this.logOf(stream)
        log.events = log.events.filter((event) => event.sequence >= before)
      },
      append: async (stream, { id, ...event }) => {
        const log = this.logOf(stream)
        if (!log.ids.has(id)) {
          log.ids.set(id, log.next)
          log.events.push({ ...event, sequence: log.next++, atMs: this.time.wallMs() })
          for (const reader of this.readers) reader.notify()
        }
        return log.ids.get(id)
      },
      read: (stream, range) => this.read(stream, range),
      remove: async (stream, sequence) => {
        const log = this.logOf(stream)
        log.events = log.events.filter((event) => event.sequence !== sequence)
      },
      load: async ({ id }, key) => this.values.get(`${id} ${key}`),
      save: async ({ id }, key, value, version) => {
        if ((this.values.get(`${id} ${key}`)?.version ?? 0) !== version) return undefined
        this.values.set(`${id} ${key}`, { value, version: ++this.count })
        return this.count
      },
    }
    return this.remote(adapter, fault)
  }

  broadcasts(fault?: Fault): BroadcastAdapter {
    const adapter: BroadcastAdapter = {
      connect: async () => {},
      publish: async (topic, message) => {
        const all = [...this.subscribers].filter((one) => one.topic === topic)
        const turn = this.count++
        for (const one of all) {
          const members = one.queue === undefined ? [one] : all.filter(({ queue }) => queue === one.queue)
          if (members[turn % members.length] === one) one.receive(message)
        }
        return { delivered: Math.min(1, all.length), failed: 0 }
      },
      subscribe: async (topic, queue, receive) => {
        const subscriber = { topic, queue, receive }
        this.subscribers.add(subscriber)
        return { close: async () => void this.subscribers.delete(subscriber) }
      },
    }
    return this.remote(adapter, fault)
  }

  private remote<Adapter extends object>(adapter: Adapter, fault?: Fault): Adapter {
    const methods = Object.entries(adapter).map(([name, method]) => [
      name,
      async (...given) => {
        const fate = fault?.(name)
        await pause(this.time, typeof fate === 'object' ? fate.delayMs : 1)
        if (fate === 'refused') throw new NitroError('Unavailable', 'the broker is away')
        const answer = await method(...given)
        await pause(this.time, 1)
        if (fate === 'unanswered') throw new Error('socket hang up')
        return answer
      },
    ])
    return Object.fromEntries(methods)
  }

  private describe(name: string): StoredStream | undefined {
    if (!this.logs.has(name)) return undefined
    const { id, next, settings, events } = this.logOf({ name })
    const first = events[0]?.sequence ?? next
    return {
      name,
      id,
      partitions: settings.partitions,
      first,
      next,
      count: events.length,
      bytes: sizeOf(events),
      retainBytes: settings.retainBytes,
      retainMs: settings.retainMs,
      valueBytesMax: 100_000,
    }
  }

  /** Applies retention first. */
  private logOf({ name }: { name: string }): Log {
    const log = this.logs.get(name)
    if (log === undefined) throw new NitroError('NotFound', `there is no stream ${name}`)
    const { events, settings } = log
    while (events[0]?.atMs < this.time.wallMs() - settings.retainMs) events.shift()
    return log
  }

  private async read(stream: StoredStream, { from, partition, maxBytes, waitMs, signal }) {
    const untilMs = this.time.monotonicMs() + waitMs
    for (;;) {
      const log = this.logOf(stream)
      const events: StoredEvent[] = []
      for (const event of log.events)
        if (event.sequence >= from && (partition ?? event.partition) === event.partition && sizeOf(events) < maxBytes)
          events.push(event)
      if (events.length > 0) return { events, upTo: events.at(-1).sequence + 1 }
      const restMs = untilMs - this.time.monotonicMs()
      if (restMs <= 0 || signal.aborted) return { events, upTo: Math.max(from, log.next) }
      const wakeup = new Wakeup(this.time)
      this.readers.add(wakeup)
      await wakeup.sleep(restMs, signal)
      this.readers.delete(wakeup)
    }
  }
}
