/**
 * Repeats the reads of a store transaction whose records did not fit into the response, so that an existing key never
 * appears to be missing.
 */
import { isNitroError, NitroError } from '../../base/index.ts'
import { cutReads, decodeRangeResult, encodeRangeArgs, withReads } from '../../execution/codec.ts'
import type { OperationAnswer, RangeResult, Revised, Txn, TxnAnswer } from '../../execution/codec.ts'
import type { Engine, RequestOptions } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'

const defaultTimeoutMs = 10_000

/** When the transaction began, and the caller's options, which may limit its time. */
interface Timing extends UpdatePorts {
  readonly beganMs: number
  readonly options: RequestOptions | undefined
}

/**
 * Completes the answer of a transaction: each read whose existing records were all left out gets a page. Throws what reading throws;
 * the transaction has been executed even then.
 */
export async function completeTruncatedReads(
  engine: Engine,
  txn: Txn,
  answer: Revised<TxnAnswer>,
  { clock, beganMs, options, defaultTimeoutMs: usualMs = defaultTimeoutMs }: Timing,
): Promise<Revised<TxnAnswer>> {
  const cut = cutReads(txn, answer, ({ records }) => records.length === 0)
  if (cut.length === 0) return answer
  const untilMs = beganMs + (options?.timeoutMs ?? usualMs)
  const reads = new Map<OperationAnswer, RangeResult>()
  try {
    for (const { answer: read, request } of cut) {
      const timeoutMs = Math.max(1, untilMs - clock.monotonicMs())
      const payload = await engine.query('kv', 'range', encodeRangeArgs(request), { ...options, timeoutMs })
      reads.set(read, decodeRangeResult(payload))
    }
  } catch (error) {
    if (!isNitroError(error)) throw error
    const { code, details } = error
    const message = `the transaction has run, but not all that it read could be fetched: ${error.message}`
    throw new NitroError(code, message, { executed: 'yes', retryable: false, details, cause: error })
  }
  return withReads(answer, reads)
}
