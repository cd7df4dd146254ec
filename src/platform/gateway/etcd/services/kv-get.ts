/**
 * The fast path of etcd's `Range` for one key at the current revision, the most common read. It builds no range or
 * request object.
 */
import { RangePage, defaultLimits } from '../../../../../execution/codec.ts'
import type { Engine, ReadOptions } from '../../../../api/index.ts'
import type { Decoded } from '../schema/index.ts'

/** Whether a request is a valid read of this kind. */
export function isGet(request: Decoded<'RangeRequest'>): boolean {
  const { key } = request
  return (
    request.range_end.length === 0 &&
    key.length > 0 &&
    key.length <= defaultLimits.keyBytes &&
    key[0] !== 0 &&
    request.revision === 0 &&
    request.sort_order === 0 &&
    request.sort_target === 0 &&
    request.min_mod_revision === 0 &&
    request.max_mod_revision === 0 &&
    request.min_create_revision === 0 &&
    request.max_create_revision === 0 &&
    !request.keys_only &&
    !request.count_only
  )
}

/** Reads a key and passes the page to `take`. The page is a view into memory that is reused after `take` returns. Throws NitroError. */
export function getKey<T>(
  engine: Engine,
  key: Uint8Array,
  { consistency, timeoutMs }: Pick<ReadOptions, 'consistency' | 'timeoutMs'>,
  take: (page: RangePage) => T,
): Promise<T> {
  const reader = (bytes: Uint8Array, start: number, end: number): T => take(RangePage.ofGet(bytes, start, end))
  return readWith(engine, 'get', key, { consistency, timeoutMs, reader })
}

/**
 * Runs a query of the kv program and resolves with the result of `reader`, which gets the payload in place. That memory is reused after
 * `reader` returns. The type `Engine` does not promise this option, but the engines here support it.
 */
export function readWith<T>(
  engine: Engine,
  method: string,
  args: Uint8Array,
  options: ReadOptions & { readonly reader: (bytes: Uint8Array, start: number, end: number) => T },
): Promise<T> {
  return engine.query('kv', method, args, options) as Promise<unknown> as Promise<T>
}
