/** etcd's KV service: `Range`, `RangeStream`, `Put`, `DeleteRange`, `Txn` and `Compact`. */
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
import { RpcError } from '../../../../../net/grpc/index.ts'
import type { Engine, ReadOptions } from '../../../../api/index.ts'
import type { Backend, EtcdNodeFor } from '../node/backend.ts'
import type { CallContext, StreamCall } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { keyRangeOf } from '../node/key-range.ts'
import { deleteInSteps } from '../../../../store/index.ts'
import { fragmentsOfRange } from './fragments.ts'
import { getKey, isGet } from './kv-get.ts'
import { readOrConsume, readPages, readRange, readWhole } from './kv-range.ts'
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
import { service, stream, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import { replyWithPage } from '../schema/range-encoder.ts'
import { etcdToStore } from '../schema/revision.ts'
import type { Decoded, Encodable } from '../schema/index.ts'

export function kvService(backend: Backend): readonly Method[] {
  const kv = new KvService(backend)
  return service('etcdserverpb.KV', [
    unary('Range', ['RangeRequest', 'RangeResponse'], ['/v3/kv/range'], (request, call) => kv.range(request, call)),
    stream('RangeStream', ['RangeRequest', 'RangeStreamResponse'], [], (request, call) =>
      kv.rangeStream(request, call),
    ),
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

  private get({ key, serializable }: Decoded<'RangeRequest'>, call: CallContext): Promise<Encodable<'RangeResponse'>> {
    const options = { consistency: serializable ? 'committed' : 'linearizable', timeoutMs: call.timeoutMs } as const
    const reply = (page: RangePage): Encodable<'RangeResponse'> => {
      this.reply(call, page)
      return {}
    }
    return this.withNode(call, ({ engine }) =>
      serializable && this.backend.isBehind
        ? this.backend.caughtUp().then(() => getKey(engine, key, options, reply))
        : getKey(engine, key, options, reply),
    )
  }

  /** Waits only for a caller with a token. Each `await` is a noticeable part of a get or a put. */
  private withNode<T>(call: CallContext, use: (node: EtcdNodeFor) => Promise<T>): Promise<T> {
    const node = this.backend.nodeFor(call)
    return 'engine' in node ? use(node) : node.then(use)
  }

  /** Answers with a page of the store, without making objects for its records. */
  private reply(call: CallContext, page: RangePage): void {
    replyWithPage(page, this.backend.header(page.revision), call, call.leaseIds)
  }

  private async beginRead(
    request: Decoded<'RangeRequest'>,
    call: CallContext,
  ): Promise<readonly [Engine, ReadOptions]> {
    const consistency = request.serializable ? 'committed' : 'linearizable'
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    if (request.serializable) await this.backend.caughtUp()
    const options = { consistency, timeoutMs } as const
    if (request.revision === 1) {
      // The answer is empty, but this read checks that the caller may read the range.
      await readRange(engine, { ...keyRangeOf(request.key, request.range_end), limit: 1, keysOnly: true }, options)
      if ((await this.backend.compactRevision(options)) > 0) throw refuse('compacted')
    }
    return [engine, options]
  }

  private async rangeOf(request: Decoded<'RangeRequest'>, call: CallContext): Promise<Encodable<'RangeResponse'>> {
    const rangeRequest = rangeRequestOf(request)
    const [engine, options] = await this.beginRead(request, call)
    const whole = call.isJson ? undefined : (page: RangePage): void => this.reply(call, page)
    const result = await readOrConsume(engine, rangeRequest, options, whole)
    return result === undefined ? {} : rangeResponseOf(result, this.backend.header(result.revision))
  }

  /** Sends a range in parts, as fast as the caller reads. The last message has the header, `more` and `count`. */
  async rangeStream(
    request: Decoded<'RangeRequest'>,
    call: StreamCall<Encodable<'RangeStreamResponse'>>,
  ): Promise<void> {
    const rangeRequest = rangeRequestOf(request)
    if (request.sort_target !== 0 || rangeRequest.reverse === true) {
      throw new RpcError('unimplemented', 'RangeStream does not support custom sort orders')
    }
    if (
      request.min_mod_revision ||
      request.max_mod_revision ||
      request.min_create_revision ||
      request.max_create_revision
    ) {
      throw new RpcError('unimplemented', 'RangeStream does not support revision filters')
    }
    const [engine, options] = await this.beginRead(request, call)
    let last: Encodable<'RangeResponse'> | undefined
    for await (const { revision, count, more, records } of readPages(engine, rangeRequest, options)) {
      last = { header: this.backend.header(revision), count, ...last, more }
      for (const kvs of fragmentsOfRange(records.map(keyValueOf))) {
        call.send({ range_response: { kvs } })
        await new Promise<void>((resolve) => call.drained(resolve))
        call.signal.throwIfAborted()
      }
    }
    call.send({ range_response: last })
  }

  put(request: Decoded<'PutRequest'>, call: CallContext): Promise<Encodable<'PutResponse'>> {
    const op = putOperationOf(request)
    const options = { timeoutMs: call.timeoutMs }
    const isPlain = op.lease === 0 && !op.prevKv && !op.ignoreValue && !op.ignoreLease
    return this.withNode(call, ({ engine }) =>
      isPlain
        ? engine.command('kv', 'put', encodePutArgs(op.key, op.value), options).then(this.putResponse)
        : engine.command('kv', 'write', encodeWriteArgs(op), options).then(this.writeResponse),
    )
  }

  private readonly putResponse = (payload: Uint8Array): Encodable<'PutResponse'> => ({
    header: this.backend.writeHeader(decodePutResult(payload).revision),
  })

  private readonly writeResponse = (payload: Uint8Array): Encodable<'PutResponse'> => {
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
    if (request.revision < 0) throw refuse('compacted')
    const revision = etcdToStore(Math.min(request.revision, Number.MAX_SAFE_INTEGER))
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    try {
      const payload = await engine.command('kv', 'compact', encodeCompactArgs(revision), { timeoutMs })
      this.backend.compactedTo(revision)
      return { header: this.backend.header(decodeCompactResult(payload).revision) }
    } catch (error) {
      // A store that was never compacted refuses its revision 0. etcd takes that request, which removes nothing.
      if (!isNitroError(error, 'Compacted') || error.details['compactRevision'] !== 0) throw error
      return { header: this.backend.header() }
    }
  }
}
