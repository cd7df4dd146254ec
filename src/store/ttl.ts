/** Implements the `ttlMs` option of store writes. Each key gets its own lease, which is not renewed. */
import { NitroError, durationOf, isNitroError } from '../../base/index.ts'
import type { ConditionalOptions, ConditionalResult, Engine, PutResult, RequestOptions } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'
import { createLeases } from './leases.ts'
import { describesLease } from './options.ts'

/** The time to live that a write asks for. Throws `InvalidArgument` if the write names a lease, too. */
export function ttlOf(options: ConditionalOptions): number | undefined {
  if ((options.ttlMs ?? options.ttl ?? null) === null) return undefined
  if (options.lease === undefined) return durationOf(options, 'ttl')
  if (describesLease(options)) return undefined
  throw new NitroError('InvalidArgument', 'give either ttlMs or lease')
}

/**
 * Grants a lease and writes a key under it, both within one deadline. If the key was surely not written, the lease is revoked.
 * Throws what granting and writing throw.
 */
export async function writeWithTtl<T extends PutResult | ConditionalResult, O extends RequestOptions>(
  engine: Engine,
  { clock, scheduler, defaultTimeoutMs = 10_000 }: UpdatePorts,
  ttlMs: number,
  options: O,
  write: (options: O & { readonly lease: number }) => Promise<T>,
): Promise<T> {
  const untilMs = clock.monotonicMs() + (options.timeoutMs ?? defaultTimeoutMs)
  const leases = createLeases(engine, scheduler)
  const { id } = await leases.grant({ ttlMs, signal: options.signal, timeoutMs: options.timeoutMs })
  const revoke = (): void => void leases.revoke(id).catch(() => {})
  try {
    const timeoutMs = Math.max(1, untilMs - clock.monotonicMs())
    const result = await write({ ...options, lease: id, timeoutMs })
    if ('succeeded' in result && !result.succeeded) revoke()
    return result
  } catch (error) {
    if (isNitroError(error) && error.executed === 'no') revoke()
    throw error
  }
}
