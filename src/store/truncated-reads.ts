/**
 * Repeats the reads of a store transaction whose records did not fit into the response, so that an existing key never
 * appears to be missing, and a range without a limit is whole.
 */
import { isNitroError, NitroError } from '../../base/index.ts'
import { cutReads, decodeRangeResult, defaultLimits, encodeRangeArgs, withReads } from '../../execution/codec.ts'
import type { OperationAnswer, RangeResult, Revised, Txn, TxnAnswer } from '../../execution/codec.ts'
import type { Engine } from '../api/index.ts'
import { pageOf } from './entry.ts'
import type { ReadPage } from './pages.ts'
import type { RemainingOptions } from './deadline.ts'
import { wholeRange } from './whole-reads.ts'

/**
 * Completes the answer of a transaction: a read without a limit gets all its records, and one with a limit gets a page if
 * all its records were left out. Throws what reading throws; the transaction has been executed even then.
 */
export async function completeTruncatedReads(
  engine: Engine,
  txn: Txn,
  answer: Revised<TxnAnswer>,
  remaining: RemainingOptions,
): Promise<Revised<TxnAnswer>> {
  const unlimited: OperationAnswer[] = []
  const cut = cutReads(txn, answer, (read, { limit }) => {
    if (!limit) unlimited.push(read)
    return !limit || read.records.length === 0
  })
  if (cut.length + unlimited.length === 0) return answer
  const readPage: ReadPage = async (request) =>
    pageOf(decodeRangeResult(await engine.query('kv', 'range', encodeRangeArgs(request), remaining())))
  const reads = new Map<OperationAnswer, RangeResult>()
  try {
    for (const { answer: read, request } of cut) {
      const page = await readPage(request)
      const { entries, ...facts } = page.more && !request.limit ? await wholeRange(readPage, request, page) : page
      reads.set(read, { ...facts, records: entries })
    }
    if (unlimited.some((read) => !reads.has(read))) throw unrepeatable()
  } catch (error) {
    if (!isNitroError(error)) throw error
    const { code, details } = error
    const message = `the transaction has run at revision ${answer.revision}, but not all that it read could be fetched: ${error.message}`
    throw new NitroError(code, message, { executed: 'yes', retryable: false, details, cause: error })
  }
  return withReads(answer, reads)
}

/** No revision shows the state between two changes of one transaction. */
function unrepeatable(): NitroError {
  const message =
    'a range did not fit into the response; read it before or after all changes of its keys, or give a limit'
  return new NitroError('LimitExceeded', message, { details: { name: 'rangeBytes', limit: defaultLimits.rangeBytes } })
}
