/** Starts and kills apps whose streams are on a broker in memory. */
import { silentLogger } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { AppOptions, Stream, StreamAdapter } from '../../../src/platform/service/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { MemoryBroker } from './memory-broker.ts'
import type { Fault } from './memory-broker.ts'

export const earliest = { from: 'earliest' } as const
const never = () => new Promise<never>(() => {})

export function setUp(seed = 1) {
  const broker = new MemoryBroker()
  const { time } = broker
  const random = seededRandom(seed)
  const log: string[] = []
  const tell = (fields, message) => void log.push(`${message}: ${fields.reason}`)
  const logger = { ...silentLogger, warn: tell, error: tell, child: () => logger }
  /** A killed app's timers and requests never end. */
  const start = (fault?: Fault, changes: Partial<StreamAdapter> = {}, options: AppOptions = {}) => {
    let isDead = false
    const after = (ms, run) => time.after(ms, () => isDead || run())
    const methods = Object.entries(broker.streams(fault)).map(([name, method]) => [
      name,
      (...given) => (isDead ? never() : method(...given).finally(() => isDead && never())),
    ])
    const ports = { clock: time, scheduler: { after, endOfTurn: (run) => void after(0, run) }, random }
    const app = createApp({ streams: { ...Object.fromEntries(methods), ...changes }, logger, ports, ...options })
    return { app, orders: app.stream<number>('orders'), kill: () => ((isDead = true), never()) }
  }
  const until = async (isSo: () => unknown, limitMs = 120_000) => {
    for (const endMs = time.monotonicMs() + limitMs; !isSo(); await time.pass(100))
      if (time.monotonicMs() > endMs) throw new Error(`seed ${seed}: not so: ${String(isSo)}\n${log.join('\n')}`)
  }
  const read = (stream: Stream<number>) => {
    const all = async () => {
      const events = []
      for await (const event of stream.read(earliest)) events.push(event)
      return events
    }
    return time.until(all())
  }
  return { broker, time, random, log, start, until, read }
}
