/** A load process of the stream benchmark. It appends or consumes events on request, on NitroState or JetStream. */
import { randomBytes } from 'node:crypto'
import { median } from '../harness/spread.ts'
import { connectJetStream } from './jetstream.ts'
import { connectOurs } from './ours.ts'
import type { Order, System, Told } from './system.ts'

const value = new Uint8Array(randomBytes(100))
let target: { readonly system: System; readonly stream: string } | undefined

process.on('message', (order: Order) => void carryOut(order).then((told) => process.send?.(told)))
process.once('disconnect', () => process.exit())

async function carryOut(order: Order): Promise<Told> {
  if (order.kind === 'connect') {
    await target?.system.close()
    const connect = order.system === 'NitroState' ? connectOurs : connectJetStream
    target = { system: await connect(order.addresses), stream: order.stream }
    return { kind: 'connected' }
  }
  if (target === undefined) throw new Error('the load has not connected')
  if (order.kind === 'append') return append(target.system.appender(target.stream), order)
  const fromMs = performance.now()
  await target.system.consume(target.stream, order.events)
  const { events } = order
  return { kind: 'done', events, perSecond: (1000 * events) / (performance.now() - fromMs), p50Ms: 0 }
}

/** Each lane appends its next event when the last one is acknowledged. */
async function append(
  send: ReturnType<System['appender']>,
  { lanes, warmupMs, measureMs, events }: Order & { readonly kind: 'append' },
): Promise<Told> {
  const fromMs = performance.now() + warmupMs
  const untilMs = fromMs + measureMs
  const tookMs: number[] = []
  let begun = 0
  const run = async (lane: number): Promise<void> => {
    for (let nowMs = performance.now(); nowMs < untilMs && begun < events;) {
      const sentMs = nowMs
      begun++
      await send(lane, value)
      nowMs = performance.now()
      if (nowMs >= fromMs && nowMs < untilMs) tookMs.push(nowMs - sentMs)
    }
  }
  await Promise.all(lanes.map(run))
  return { kind: 'done', events: begun, perSecond: (1000 * tookMs.length) / measureMs, p50Ms: median(tookMs) }
}
