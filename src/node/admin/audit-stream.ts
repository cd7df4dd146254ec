/**
 * Appends this member's acts (audit events) to the stream `nitro/audit`, encoded as MessagePack so that apps can read
 * them.
 *
 * Anyone who reaches the port can provoke a refusal, and unauthenticated callers must not be able to write to the log,
 * so their refusals are omitted. Other refusals are limited per minute and the excess is only counted, so that nobody
 * can push the record of real changes out of the stream.
 */
import { hex, isNitroError, messageOf, text, utf8 } from '../../../base/index.ts'
import type { Logger, Random, Scheduler } from '../../../base/index.ts'
import { auditStream } from '../../../execution/index.ts'
import type { Act, EventStreams, NewStreamEvent } from '../../api/index.ts'
import { encodeMsgpack } from '../../wire/index.ts'

const waitingMax = 1000
const refusalsMax = 60
const refusalsEveryMs = 60_000
const objectLengthMax = 1024
const refusedObjectLengthMax = 128
const retryMs = 1000
const closingMs = 1000

export interface AuditStreamOptions {
  readonly member: () => string
  readonly streams: Pick<EventStreams, 'append'>
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
}

export class AuditStream {
  private readonly options: AuditStreamOptions
  private readonly waiting: NewStreamEvent[] = []
  private sending: Promise<void> | undefined
  /** The refusals in the current one-minute window. Undefined if no window is open. */
  private refusals: number | undefined
  /** The number of dropped events. */
  private missed = 0
  private endMinute: (() => void) | undefined
  private endPause: (() => void) | undefined
  private isClosed = false

  constructor(options: AuditStreamOptions) {
    this.options = options
  }

  add({ index, object, ...act }: Act): void {
    const isDone = act.outcome === 'done'
    if (this.isClosed || (!isDone && act.by === 'nothing')) return
    if (!isDone && this.refusals === undefined) this.beginMinute()
    if (!isDone) this.refusals = (this.refusals ?? 0) + 1
    if (this.waiting.length >= waitingMax || (!isDone && (this.refusals ?? 0) > refusalsMax)) {
      this.missed++
      return
    }
    const cut = object.slice(0, isDone ? objectLengthMax : refusedObjectLengthMax)
    this.put({ ...act, object: cut, ...(index === undefined ? {} : { index }) })
  }

  /** Waits briefly for pending events to reach the log. */
  async close(): Promise<void> {
    this.endMinute?.()
    this.stop()
    if (this.sending === undefined) return
    await Promise.race([this.sending, this.pause(closingMs)])
    this.endPause?.()
  }

  /** Stops accepting events and retrying appends. */
  stop(): void {
    this.isClosed = true
    this.endMinute?.()
    this.endPause?.()
  }

  private beginMinute(): void {
    const timer = this.options.scheduler.after(refusalsEveryMs, () => this.endMinute?.())
    this.endMinute = () => {
      timer.cancel()
      this.endMinute = undefined
      this.refusals = undefined
      this.reportMissed()
    }
  }

  private reportMissed(): void {
    if (this.missed === 0 || this.isClosed || this.waiting.length >= waitingMax) return
    const count = this.missed
    this.missed = 0
    this.put({ act: 'audit.missed', count })
  }

  private put(fields: Readonly<Record<string, string | number>>): void {
    const { random } = this.options
    const member = this.options.member()
    // With an id, an append whose answer was lost can be repeated.
    this.waiting.push({ value: encodeAuditEvent({ ...fields, member }), key: member, id: hex(random.bytes(12)) })
    this.sending ??= this.send()
  }

  private async send(): Promise<void> {
    const { logger, streams } = this.options
    while (this.waiting.length > 0) {
      const events = this.waiting.slice(0, waitingMax / 4)
      try {
        await streams.append(auditStream, events)
      } catch (error) {
        if (this.isClosed) break
        if (!isPermanent(error)) {
          await this.pause(retryMs)
          continue
        }
        logger.warn({ reason: messageOf(error) }, 'events could not be written to the audit stream')
      }
      this.waiting.splice(0, events.length)
      if (this.refusals === undefined) this.reportMissed()
    }
    this.sending = undefined
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.options.scheduler.after(ms, resolve)
      this.endPause = () => {
        timer.cancel()
        resolve()
      }
    })
  }
}

function isPermanent(error: unknown): boolean {
  return !isNitroError(error) || ['LimitExceeded', 'SignatureRequired', 'Closed', 'Removed'].includes(error.code)
}

/** Replaces lone surrogates, for which msgpackr would write invalid UTF-8 that readers of the stream refuse. */
export function encodeAuditEvent(fields: Readonly<Record<string, string | number>>): Uint8Array {
  const entries = Object.entries(fields).map(([name, one]) => [name, typeof one === 'string' ? text(utf8(one)) : one])
  return Uint8Array.from(encodeMsgpack(Object.fromEntries(entries)))
}
