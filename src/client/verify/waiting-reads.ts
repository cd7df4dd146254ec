/**
 * Verified reads that wait: for the events of a stream, and for a draw. A signed query is answered at once, so the waiting
 * is left to an unsigned query at one member. Its answer only says when to read again, and is never passed on.
 */
import { ByteReader, Fields, decodeValue, encodeValue, hex, sharedSignatureBytes } from '../../../base/index.ts'
import { decodeStreamRead, encodeStreamRead, readStreamHead } from '../../../execution/format/stream-query-codec.ts'
import type { Engine, ReadOptions } from '../../api/index.ts'
import type { ProofPorts } from '../../proofs/index.ts'
import { pause } from '../../waiting/index.ts'
import type { ClientSettings } from '../options.ts'

/** A member can delay a reader by this long, by withholding its hint. */
const pollMs = 2_000
/** The pause after a false hint. It bounds the reads that a member can cause. */
const falseHintMs = 250
/** The fraction of its timeout that a read may spend waiting. The rest is left for the last verified read. */
const waitShare = 0.8

export interface WaitingReadsOptions {
  readonly settings: ClientSettings
  readonly proofs: ProofPorts
  readonly verified: Engine['query']
  /** Asks the member of the client's own connection. */
  readonly single: Engine['query']
}

interface Wait {
  readonly waitMs: number
  /** Makes a verified read, and resolves with the result if there is no reason to wait any longer. */
  readonly read: (options: ReadOptions, isLast: boolean) => Promise<Uint8Array | undefined>
  /** Settles when a member thinks that there is something to read, or after `ms`. */
  readonly hint: (ms: number) => Promise<unknown>
}

export class WaitingReads {
  private readonly options: WaitingReadsOptions

  constructor(options: WaitingReadsOptions) {
    this.options = options
  }

  /** The query `read` of streams. It waits in the cases in which a member does. */
  stream(args: Uint8Array, options: ReadOptions | undefined): Promise<Uint8Array> {
    const { single, verified } = this.options
    const asked = decodeStreamRead(args)
    let { from } = asked
    return this.poll(options, {
      waitMs: asked.waitMs,
      read: async (given, isLast) => {
        const payload = await verified('nitro streams', 'read', encodeStreamRead({ ...asked, from, waitMs: 0 }), given)
        const { count, next, upTo, hasGap } = readStreamHead(new ByteReader(payload))
        if (isLast || count > 0 || upTo < next || (hasGap && asked.number !== 0)) return payload
        if (!asked.byTime && asked.number !== 0) from = upTo
        return undefined
      },
      hint: (waitMs) => {
        const hinted = encodeStreamRead({ ...asked, from, maxBytes: 1, waitMs })
        const limits = { signal: options?.signal, timeoutMs: waitMs + falseHintMs }
        return single('nitro streams', 'read', hinted, { ...limits, consistency: 'committed' })
      },
    })
  }

  /** The queries `value` and `key` of draws. It makes the answer that a member makes of what the state holds. */
  draw(method: string, name: Uint8Array, options: ReadOptions | undefined): Promise<Uint8Array> {
    const { proofs, single, verified } = this.options
    let why = 'the members have not finished signing'
    return this.poll(options, {
      waitMs: Infinity,
      read: async (given, isLast) => {
        const held = new Uint8Array(await verified('nitro draws', method, name, given))
        if (held.length === 0) return isLast ? encodeValue({ why }) : undefined
        if (method === 'key') return encodeValue({ key: hex(held) })
        return encodeValue({ value: proofs.crypto.sha256(held.subarray(0, sharedSignatureBytes)), proof: held })
      },
      hint: async (timeoutMs) => {
        const answer = await single('nitro draws', method, name, { signal: options?.signal, timeoutMs })
        const fields = new Fields(decodeValue(new Uint8Array(answer)), "the node's answer")
        if (fields.has('why')) why = fields.text('why')
      },
    })
  }

  private async poll(options: ReadOptions | undefined, { waitMs, read, hint }: Wait): Promise<Uint8Array> {
    const { ports, timeoutMs: usualMs } = this.options.settings
    const { clock, scheduler } = ports
    const startMs = clock.monotonicMs()
    const { signal, timeoutMs = usualMs } = options ?? {}
    const leftOf = (ms: number): number => Math.floor(startMs + ms - clock.monotonicMs())
    const untilMs = Math.min(waitMs, waitShare * timeoutMs)
    let result = await read(options ?? {}, untilMs === 0)
    for (let hints = 0, hintedMs = startMs; result === undefined; hints++) {
      const restMs = Math.min(hintedMs + falseHintMs - clock.monotonicMs(), leftOf(untilMs))
      if (hints > 0 && restMs > 0) await pause(scheduler, restMs, signal)
      hintedMs = clock.monotonicMs()
      if (leftOf(untilMs) > 0) await hint(Math.min(pollMs, leftOf(untilMs))).catch(() => undefined)
      result = await read({ signal, timeoutMs: Math.max(1, leftOf(timeoutMs)) }, leftOf(untilMs) <= 0)
    }
    return result
  }
}
