/** etcd's KV service: `Range`, `Put`, `DeleteRange`, `Txn` and `Compact`. */
import { isNitroError } from '../../../../../base/index.ts'
import {
  decodeCompactResult,
  decodePutResult,
  decodeDeleteResult,
  decodeRemoveResult,
  decodeTxnResult,
  decodeWriteResult,
  encodeCompactArgs,
  encodePutArgs,
  encodeDeleteArgs,
  encodeRemoveArgs,
  encodeTxnArgs,
  encodeWriteArgs,
} from '../../../../../execution/codec.ts'
import type { RangePage } from '../../../../../execution/codec.ts'
import type { Backend } from '../node/backend.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { keyRangeOf } from '../node/key-range.ts'
import { deleteInSteps } from '../../../../store/index.ts'
import { getKey, isGet } from './kv-get.ts'
import { readOrConsume, readRange, readWhole } from './kv-range.ts'
import {
  deleteOperationOf,
  keyValueOf,
  previousOf,
  putOperationOf,
  rangeRequestOf,
  rangeResponseOf,
  txnOf,
  txnResponseOf,
} from './kv-requests.ts'
import { service, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import { replyWithPage } from '../schema/range-encoder.ts'
import { etcdToStore } from '../schema/revision.ts'
import type { Decoded, Encodable } from '../schema/index.ts'

export function kvService(backend: Backend): readonly Method[] {
  const kv = new KvService(backend)
  return service('etcdserverpb.KV', [
    unary('Range', ['RangeRequest', 'RangeResponse'], ['/v3/kv/range'], (request, call) => kv.range(request, call)),
    unary('Put', ['PutRequest', 'PutResponse'], ['/v3/kv/put'], (request, call) => kv.put(request, call)),
    unary('DeleteRange', ['DeleteRangeRequest', 'DeleteRangeResponse'], ['/v3/kv/deleterange'], (request, call) =>
      kv.deleteRange(request, call),
    ),
    unary('Txn', ['TxnRequest', 'TxnResponse'], ['/v3/kv/txn'], (request, call) => kv.txn(request, call)),
    unary('Compact', ['CompactionRequest', 'CompactionResponse'], ['/v3/kv/compaction'], (request, call) =>
      kv.compact(request, call),
    ),
  ])
}

class KvService {
  private readonly backend: Backend

  constructor(backend: Backend) {
    this.backend = backend
  }

  range(request: Decoded<'RangeRequest'>, call: CallContext): Promise<Encodable<'RangeResponse'>> {
    return isGet(request) && !call.isJson ? this.get(request, call) : this.rangeOf(request, call)
  }

  private async get(
    { key, serializable }: Decoded<'RangeRequest'>,
    call: CallContext,
  ): Promise<Encodable<'RangeResponse'>> {
    const consistency = serializable ? 'committed' : 'linearizable'
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    if (serializable) await this.backend.caughtUp()
    await getKey(engine, key, { consistency, timeoutMs }, (page) => this.reply(call, page))
    return {}
  }

  /** Answers with a page of the store, without making objects for its records. */
  private reply(call: CallContext, page: RangePage): void {
    replyWithPage(page, this.backend.header(page.revision), call)
  }

  private async rangeOf(request: Decoded<'RangeRequest'>, call: CallContext): Promise<Encodable<'RangeResponse'>> {
    const consistency = request.serializable ? 'committed' : 'linearizable'
    const rangeRequest = rangeRequestOf(request)
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    if (request.serializable) await this.backend.caughtUp()
    const options = { consistency, timeoutMs } as const
    if (request.revision === 1) {
      // The answer is empty, but this read checks that the caller may read the range.
      await readRange(engine, { ...keyRangeOf(request.key, request.range_end), limit: 1, keysOnly: true }, options)
      if ((await this.backend.compactRevision(options)) > 0) throw refuse('compacted')
    }
    const whole = call.isJson ? undefined : (page: RangePage): void => this.reply(call, page)
    const result = await readOrConsume(engine, rangeRequest, options, whole)
    return result === undefined ? {} : rangeResponseOf(result, this.backend.header(result.revision))
  }

  async put(request: Decoded<'PutRequest'>, call: CallContext): Promise<Encodable<'PutResponse'>> {
    const op = putOperationOf(request)
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    const isPlain = op.lease === 0 && !op.prevKv && !op.ignoreValue && !op.ignoreLease
    if (isPlain) {
      const payload = await engine.command('kv', 'put', encodePutArgs(op.key, op.value), { timeoutMs })
      return { header: this.backend.writeHeader(decodePutResult(payload).revision) }
    }
    const payload = await engine.command('kv', 'write', encodeWriteArgs(op), { timeoutMs })
    const { revision, previous } = decodeWriteResult(payload)
    return { header: this.backend.writeHeader(revision), ...previousOf(previous) }
  }

  async deleteRange(
    request: Decoded<'DeleteRangeRequest'>,
    call: CallContext,
  ): Promise<Encodable<'DeleteRangeResponse'>> {
    const op = deleteOperationOf(request)
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    if (!op.prevKv) {
      // etcd deletes any number of keys. This is the only request that can take more than one revision.
      const { revision, deleted } = await deleteInSteps(op.range, {
        remove: (range) =>
          engine
            .command('kv', 'delete', encodeDeleteArgs(range), { timeoutMs: call.timeoutMs })
            .then(decodeDeleteResult),
        lastKey: (range, limit) => {
          call.signal.throwIfAborted()
          return this.backend.lastKey(range, limit, call.timeoutMs)
        },
      })
      return { header: this.backend.writeHeader(revision), deleted }
    }
    const payload = await engine.command('kv', 'remove', encodeRemoveArgs(op), { timeoutMs })
    const { revision, deleted, previous } = decodeRemoveResult(payload)
    return { header: this.backend.writeHeader(revision), deleted, prev_kvs: previous.map(keyValueOf) }
  }

  async txn(request: Decoded<'TxnRequest'>, call: CallContext): Promise<Encodable<'TxnResponse'>> {
    const txn = txnOf(request)
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    const payload = await engine.command('kv', 'txn', encodeTxnArgs(txn), { timeoutMs }).catch((error: unknown) => {
      // All other invalid arguments were refused before, so this error can only mean a duplicate key.
      throw isNitroError(error, 'InvalidArgument') ? refuse('duplicateKey') : error
    })
    const result = decodeTxnResult(payload)
    const header = this.backend.writeHeader(result.revision)
    return txnResponseOf(await readWhole(engine, txn, result, call), header)
  }

  async compact(request: Decoded<'CompactionRequest'>, call: CallContext): Promise<Encodable<'CompactionResponse'>> {
    if (request.revision <= 0) throw refuse('compacted')
    const revision = etcdToStore(Math.min(request.revision, Number.MAX_SAFE_INTEGER))
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    const payload = await engine.command('kv', 'compact', encodeCompactArgs(revision), { timeoutMs })
    this.backend.compactedTo(revision)
    return { header: this.backend.header(decodeCompactResult(payload).revision) }
  }
}
