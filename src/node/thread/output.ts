/** Forwards the log, the metrics and the printed text of the node's thread, in bounded memory and without waiting. */
import { standardErrorLogger, systemWriteError } from '../../../base/index.ts'
import type { LogFields, Logger, Metrics } from '../../../base/index.ts'
import { guardedLogger } from '../../waiting/index.ts'
import { guardedNodeMetrics, guardedPrint } from '../guarded-callbacks.ts'
import type { NodeOptions } from '../options.ts'
import { copyOf } from './copies.ts'
import { messageBytes, slots, unreadBytesMax } from './protocol.ts'
import type { ApplicationEnd, NodeEnd, Output, WorkerData } from './protocol.ts'

type MetricName = Parameters<Metrics['set']>[0]

/** The most histogram samples between two reports. */
const samplesMax = 16_384

export class OutputSender {
  private readonly channel: NodeEnd
  private readonly shared: Int32Array
  private readonly counters = new Map<string, Parameters<Metrics['add']>>()
  private readonly gauges = new Map<MetricName, number>()
  private samples: [MetricName, number][] = []
  private droppedLines = 0

  constructor(channel: NodeEnd, shared: Int32Array) {
    this.channel = channel
    this.shared = shared
  }

  /** The options of the node that stand for those of the application. */
  options({ logger, metrics, print }: WorkerData['forwards']): Pick<NodeOptions, 'logger' | 'metrics' | 'print'> {
    return {
      logger: logger ? this.logger({}) : undefined,
      metrics: metrics ? this.metrics() : undefined,
      print: print ? (text, program) => this.send(['print', text, program], text.length) : undefined,
    }
  }

  /** Node would keep all that a worker writes, such as a method's `console.log`, until the main thread takes it. */
  captureStandardStreams(): void {
    for (const name of ['stdout', 'stderr'] as const) {
      process[name].write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
        const encoding = typeof rest[0] === 'string' ? (rest[0] as BufferEncoding) : 'utf8'
        const bytes = new Uint8Array(typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk)
        this.send([name, bytes], bytes.length)
        const done = rest.at(-1)
        if (typeof done === 'function') Reflect.apply(done, undefined, [null])
        return true
      }
    }
  }

  private logger(bound: LogFields): Logger {
    const at =
      (level: 'debug' | 'info' | 'warn' | 'error') =>
      (given: LogFields, message: string): void => {
        const fields = copyOf({ ...bound, ...given }) as LogFields
        const texts = Object.values(fields).filter((value) => typeof value === 'string')
        this.send(
          [level, fields, message],
          texts.reduce((sum, text) => sum + text.length, message.length),
        )
      }
    const child = (fields: LogFields): Logger => this.logger({ ...bound, ...fields })
    return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error'), child }
  }

  private metrics(): Metrics {
    return {
      add: (name, amount = 1, labels) => {
        const key = labels === undefined ? name : name + JSON.stringify(labels)
        const sum = amount + (this.counters.get(key)?.[1] ?? 0)
        this.counters.set(key, labels === undefined ? [name, sum] : [name, sum, labels])
      },
      set: (name, value) => void this.gauges.set(name, value),
      observe: (name, value) => {
        if (this.samples.length < samplesMax) this.samples.push([name, value])
      },
    }
  }

  private send(output: Output, contentBytes: number): void {
    if (Atomics.load(this.shared, slots.unreadOutputBytes) >= unreadBytesMax) {
      this.droppedLines++
      return
    }
    const sizeBytes = messageBytes + contentBytes
    Atomics.add(this.shared, slots.unreadOutputBytes, sizeBytes)
    this.channel.sendNow('output', output, sizeBytes)
  }

  /** Sends the metrics that have gathered, and tells of dropped lines. */
  report(): void {
    const { channel, counters, gauges, samples, droppedLines: lines } = this
    channel.send('metrics', { add: [...counters.values()], set: [...gauges], observe: samples })
    if (lines > 0) channel.send('output', ['warn', { lines }, 'output was dropped while the application was busy'], 0)
    counters.clear()
    gauges.clear()
    this.samples = []
    this.droppedLines = 0
  }
}

/** Hands what an {@link OutputSender} sends to the application. */
export function receiveOutput(
  channel: ApplicationEnd,
  shared: Int32Array,
  options: Pick<NodeOptions, 'logger' | 'metrics' | 'print'>,
): void {
  const log = guardedLogger(options.logger ?? standardErrorLogger)
  const metrics = options.metrics && guardedNodeMetrics(options.metrics)
  const print = guardedPrint(options.print)
  channel.handle({
    output(output, sizeBytes) {
      Atomics.sub(shared, slots.unreadOutputBytes, sizeBytes)
      if (output[0] === 'stderr') systemWriteError(output[1])
      else if (output.length === 2) process.stdout.write(output[1])
      else if (output[0] === 'print') print?.(output[1], output[2])
      else log[output[0]](output[1], output[2])
    },
    metrics({ add, set, observe }) {
      for (const args of add) metrics?.add(...args)
      for (const args of set) metrics?.set(...args)
      for (const args of observe) metrics?.observe(...args)
    },
  })
}
