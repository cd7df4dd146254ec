/** A load process of the stream benchmark. It appends or consumes events on request, on NitroState or JetStream. */
import { randomBytes } from 'node:crypto'
import { median } from '../harness/spread.ts'
import { connectJetStream } from './jetstream.ts'
import { connectOurs } from './nitrostate.ts'
import type { WorkerRequest, System, WorkerReply } from './system.ts'

const value = new Uint8Array(randomBytes(100))
let target: { readonly system: System; readonly stream: string } | undefined

process.on('message', (request: WorkerRequest) => void handle(request).then((reply) => process.send?.(reply)))
process.once('disconnect', () => process.exit())

async function handle(request: WorkerRequest): Promise<WorkerReply> {
  if (request.kind === 'connect') {
    await target?.system.close()
    const connect = request.system === 'NitroState' ? connectOurs : connectJetStream
    target = { system: await connect(request.addresses), stream: request.stream }
    return { kind: 'connected' }
  }
  if (target === undefined) throw new Error('the load has not connected')
  if (request.kind === 'append') return append(target.system.appender(target.stream), request)
  const fromMs = performance.now()
  await target.system.consume(target.stream, request.events)
  const { events } = request
  return { kind: 'done', events, perSecond: (1000 * events) / (performance.now() - fromMs), p50Ms: 0 }
}

/** Each lane appends its next event when the last one is acknowledged. */
async function append(
  send: ReturnType<System['appender']>,
  { lanes, warmupMs, measureMs, events }: WorkerRequest & { readonly kind: 'append' },
): Promise<WorkerReply> {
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
