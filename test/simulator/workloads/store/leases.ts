/**
 * The simulator's lease workload. Leases are granted, get keys, are kept alive for a while, and are then revoked or
 * left to expire. Some come from a put with a time to live, whose key is written again and again.
 */
import { get, put as putOp } from '../../../../src/store/index.ts'
import { leasePrefix } from '../../checkers/store/lease-bound.ts'
import type { OperationContext, WorkloadOperation } from './operation.ts'

const slidingTtlMs = 3_000
const ttlsMs = [1_000, 1_500, slidingTtlMs, 8_000]
const leasesMax = 4

/** One step in the life of one of the client's leases. */
export const leaseOperation: WorkloadOperation = {
  name: 'lease',
  weight: 0.35,
  async run(context) {
    const { random, shared } = context.world
    const own = shared.leasesOf(context.client.name)
    if (own.length === 0 || (own.length < leasesMax && random.chance(0.2))) return grant(context)
    const lease = random.pick(own)
    const lot = random.between(0, 1)
    if (lot < 0.72) return renew(context, lease.id, lease.ttlMs)
    own.splice(own.indexOf(lease), 1)
    // The lease is left until it expires.
    if (lot > 0.82) return
    context.world.tell({ ...facts(context), what: 'ending', id: lease.id, ttlMs: lease.ttlMs })
    const revoked = await context.attempt(
      'revokes',
      () => context.connection.leases.revoke(lease.id, context.options),
      ['LeaseNotFound'],
    )
    if (revoked !== undefined && 'value' in revoked) context.world.coverage.hit('lease: revoked')
  },
}

function facts(context: OperationContext): {
  readonly kind: 'lease'
  readonly client: string
  readonly sentAtMs: number
} {
  return { kind: 'lease', client: context.client.name, sentAtMs: context.world.nowMs() }
}

async function grant(context: OperationContext): Promise<void> {
  const { random, shared, coverage } = context.world
  const ttl = random.pick(ttlsMs)
  shared.ttlMsMax = Math.max(shared.ttlMsMax, ttl)
  if (ttl === slidingTtlMs) return slide(context)
  const begun = facts(context)
  const granted = await context.attempt('grants', () =>
    context.connection.leases.grant({ ttlMs: ttl, ...context.options }),
  )
  if (granted === undefined || 'refused' in granted) return
  const { id, ttlMs } = granted.value
  context.world.tell({ ...begun, what: 'granted', id, ttlMs })
  coverage.hit('lease: granted')
  shared.leasesOf(context.client.name).push({ id, ttlMs })
  const keys = [`${leasePrefix}${id}/a`, `${leasePrefix}${id}/b`].slice(0, random.chance(0.3) ? 2 : 1)
  for (const key of keys) {
    const value = context.world.freshValue()
    const known = shared.known()
    const put = await context.attempt(
      'attaches a key',
      () => context.connection.store.put(key, value, { lease: id, ...context.options }),
      ['LeaseNotFound'],
    )
    if (put === undefined || 'refused' in put) return
    const { revision } = put.value
    const changes = [{ type: 'put', key, value }] as const
    const none = { condition: [], succeeded: true, before: [], after: [] } as const
    context.world.tell({ kind: 'write', client: context.client.name, known, revision, changes, ...none })
  }
}

async function slide(context: OperationContext): Promise<void> {
  const { client, connection, options, world } = context
  const key = `${leasePrefix}sliding`
  const begun = facts(context)
  const write = putOp(key, world.freshValue(), { ttlMs: slidingTtlMs })
  // Without flag 19 the lease is granted first, and can end before the put.
  const written = await context.attempt(
    'puts with a time to live',
    () => connection.store.txn().then(write, get(key)).commit(options),
    ['LeaseNotFound'],
  )
  if (written === undefined || 'refused' in written) return
  const lease = { id: written.value.results[1]?.lease ?? 0, ttlMs: slidingTtlMs }
  world.tell({ ...begun, what: 'granted', ...lease, isAutomatic: true })
  world.shared.leasesOf(client.name).push(lease)
}

async function renew(context: OperationContext, id: number, ttlMs: number): Promise<void> {
  const begun = facts(context)
  const renewed = await context.attempt('keeps alive', () => context.connection.leases.keepAlive(id, context.options), [
    'LeaseNotFound',
  ])
  if (renewed === undefined) return
  if ('value' in renewed) {
    context.world.tell({ ...begun, what: 'renewed', id, ttlMs })
    context.world.coverage.hit('lease: renewed')
    return
  }
  context.world.coverage.hit('lease: found ended')
  const own = context.world.shared.leasesOf(context.client.name)
  const at = own.findIndex((one) => one.id === id)
  if (at >= 0) own.splice(at, 1)
}
