/**
 * Fuzzes the RPC protocol between apps by corrupting frames in transit. Each end must reject unreadable frames with
 * `MalformedFrame`, and fail in no other way. `npm test` runs a few thousand frames; run this file for any number:
 *
 *     node test/service/wire/damage.ts 1000000 [SEED]
 */
import { pathToFileURL } from 'node:url'
import { below, isNitroError, NitroError, type Random, systemScheduler, utf8 } from '../../../base/index.ts'
import type { Session, SessionHandlers } from '../../../net/index.ts'
import { ServerConnection } from '../../../src/platform/service/wire/server-connection.ts'
import type { InboundCall } from '../../../src/platform/service/wire/inbound-call.ts'
import { ClientConnection } from '../../../src/platform/service/wire/client-connection.ts'
import type { ResponseListener, CallHandle } from '../../../src/platform/service/wire/connection.ts'
import { appHello } from '../../../src/platform/service/wire/limits.ts'
import { seededRandom } from '../../net/schedulers.ts'

const limits = { callsMax: 20, messageBytesMax: 2_000, creditBytes: 1_000 }
const stepsMax = 1_000
const nothing = new Map<string, string>()
const someHeaders = new Map([
  ['traceparent', '00-1-2-01'],
  ['authorization', 'Bearer x'],
])

type Frame = readonly [kind: number, payload: Uint8Array]

/** A session that records the sent frames, and delivers the frames that the test gives it. */
class RecordingSession {
  readonly remote = appHello(new Uint8Array(8), limits)
  readonly sent: Frame[] = []
  handlers: SessionHandlers | undefined
  isClosed = false

  start(handlers: SessionHandlers): void {
    this.handlers = handlers
  }

  sendCopy(kind: number, payload: Uint8Array): boolean {
    this.sent.push([kind, payload.slice()])
    return true
  }

  sendParts(kind: number, parts: readonly Uint8Array[]): boolean {
    return this.sendCopy(kind, Buffer.concat(parts))
  }

  close(): void {
    this.isClosed = true
  }

  hold(): void {}
  flush(): void {}
  pause(): void {}
  resume(): void {}
}

export interface Damage {
  readonly frames: number
  readonly damaged: number
  /** Links that ended with `MalformedFrame`. */
  readonly refused: number
  /** Calls that ended, with any outcome. */
  readonly ended: number
}

/** Sends at least `frames` corrupted frames. Rethrows any error other than `MalformedFrame`. */
export async function damage(
  frames: number,
  seed: number,
  progress: (done: number) => void = () => {},
): Promise<Damage> {
  const random = seededRandom(seed)
  const total = { frames: 0, damaged: 0, refused: 0, ended: 0 }
  while (total.damaged < frames) {
    const openCalls = oneLink(random, total)
    // Lets readers' promises settle, aborted calls notify their callers, and progress be printed.
    await new Promise<void>((resolve) => systemScheduler.endOfTurn(resolve))
    if (openCalls() !== 0) throw new Error(`${openCalls()} calls never ended`)
    progress(total.damaged)
  }
  return total
}

/** Fuzzes one link. Returns a function that counts its unfinished calls. */
function oneLink(random: Random, total: { -readonly [Key in keyof Damage]: number }): () => number {
  const chance = (of: number): boolean => below(random, of) === 0
  const [near, far] = [new RecordingSession(), new RecordingSession()]
  const arrivals: InboundCall[] = []
  const answering = new ServerConnection(far as unknown as Session, {
    scheduler: systemScheduler,
    limits,
    credentials: { remote: 'vandal' },
    closed: () => {},
    take: (arrival) => arrivals.push(arrival),
  })
  const line = new ClientConnection(near as unknown as Session, limits, systemScheduler)
  const calls: CallHandle[] = []
  let open = 0
  const taker = (): ResponseListener => {
    let isOver = false
    const end = (): void => {
      if (isOver) throw new Error('a call ended twice')
      isOver = true
      open--
      total.ended++
    }
    open++
    return { reply: end, end, failed: end, message: () => {} }
  }
  const act = (): void => {
    const message = new Uint8Array(below(random, 300))
    const call = calls[below(random, calls.length + 1)]
    const arrival = arrivals[below(random, arrivals.length + 1)]
    const headers = chance(4) ? someHeaders : nothing
    if (call === undefined || chance(3)) {
      const service = `s${below(random, 3)}`
      const head = {
        service,
        endpoint: 'x',
        codec: 'json',
        headers,
        timeoutMs: 5,
        idempotencyKey: chance(5) ? 'k' : undefined,
      }
      if (!line.isDraining) calls.push(line.call(head, chance(2) ? message : undefined, taker()))
    } else if (chance(4)) call.consumed(message.length)
    else if (chance(8)) call.end()
    else void call.send(message)
    if (arrival === undefined) return
    switch (below(random, 8)) {
      case 0:
      case 1:
        void arrival
          .messages()
          .next()
          .catch(() => undefined)
        break
      case 2:
        arrival.reply(message, headers)
        break
      case 3:
        arrival.end(headers)
        break
      case 4:
        arrival.fail(new NitroError('ServiceError', 'no', { details: { left: [1, { a: null }] } }), nothing)
        break
      default:
        void arrival.send(message)
    }
    if (chance(200)) answering.drain()
  }
  const pass = (from: RecordingSession, to: RecordingSession): boolean => {
    for (const frame of from.sent.splice(0)) {
      total.frames++
      const isDamaged = chance(4)
      if (isDamaged) total.damaged++
      const [kind, payload] = isDamaged ? damaged(frame, random) : frame
      if (!delivers(to, kind, payload)) return false
    }
    return true
  }
  // A draining link may become idle, so the steps are limited.
  for (let step = 0; step < stepsMax && !near.isClosed && !far.isClosed; step++) {
    act()
    if (pass(near, far) && pass(far, near)) continue
    total.refused++
    break
  }
  for (const end of [near, far]) end.handlers?.close(new NitroError('MalformedFrame', 'as the session says it'))
  return () => open
}

function delivers(to: RecordingSession, kind: number, payload: Uint8Array): boolean {
  try {
    to.handlers?.message(kind, payload)
    return true
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) return false
    throw thrown
  }
}

/** Corrupts a frame as a faulty network or a malicious peer might. */
function damaged([kind, payload]: Frame, random: Random): Frame {
  const bytes = payload.slice()
  const at = below(random, Math.min(bytes.length, 12) + 1)
  switch (below(random, 6)) {
    case 0:
      bytes[at] = below(random, 256)
      return [kind, bytes]
    case 1:
      return [kind, bytes.subarray(0, at)]
    case 2:
      return [kind, Buffer.concat([bytes, random.bytes(at)])]
    case 3:
      return [64 + below(random, 16), bytes]
    case 4:
      return [kind, Buffer.concat([bytes.subarray(0, at), random.bytes(3), bytes.subarray(at)])]
    default:
      return [64 + below(random, 16), Buffer.concat([utf8('\u0001'), random.bytes(below(random, 40))])]
  }
}

/** A long run, which also prints how much memory has grown since the first tenth. */
async function main(frames: number, seed: number): Promise<void> {
  const rssMb = (): number => Math.round(process.memoryUsage().rss / 2 ** 20)
  let next = 0
  let first: number | undefined
  const report = await damage(frames, seed, (done) => {
    if (done < next) return
    next += frames / 10
    if (done > frames / 10) first ??= rssMb()
    process.stdout.write(`${done} damaged frames, ${rssMb()} MB\n`)
  })
  const grown = rssMb() - (first ?? 0)
  process.stdout.write(`seed ${seed}: ${JSON.stringify(report)}, memory grew by ${grown} MB\n`)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  await main(Number(process.argv[2] ?? 1_000_000), Number(process.argv[3] ?? 1))
}
