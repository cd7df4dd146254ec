/**
 * The consumer groups of the simulator's stream workload. Every app is a member of each. Their handlers take time,
 * throw, and kill their processes.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { ConsumeOptions, Consumer, Context, Event, From } from '../../../../src/platform/service/index.ts'
import { put } from '../../../../src/store/index.ts'
import { effectKey, labelOf } from '../../checkers/streams/facts.ts'
import type { EventDelivery } from '../../checkers/streams/facts.ts'
import { recorded } from './producers.ts'
import { takeTime } from './worker.ts'
import type { StreamName, Worker } from './worker.ts'

interface Group {
  readonly stream: StreamName
  readonly group: string
  readonly from: From
  /** Whether handlers write by `context.txn()`. */
  readonly hasEffect: boolean
}

export const groups: readonly Group[] = [
  { stream: 'orders', group: 'billing', from: 'earliest', hasEffect: true },
  { stream: 'orders', group: 'mailing', from: 'earliest', hasEffect: false },
  { stream: 'ticks', group: 'counting', from: 'latest', hasEffect: false },
  { stream: 'jobs', group: 'working', from: 'earliest', hasEffect: true },
  { stream: 'jobs', group: 'mailing', from: 'earliest', hasEffect: false },
]

/**
 * Handlers always throw for labels divisible by `poisonEvery`. Labels divisible by `deadlyEvery` kill the process that
 * handles them in the group `mailing`.
 */
const poisonEvery = 23
const deadlyEvery = 211
const attempts = 3

/** Joins all groups. */
export function consume(worker: Worker): readonly Consumer[] {
  const { streams, world } = worker
  const ttlMs = world.knobs.consumerTtlMs
  return groups.map((one) =>
    streams[one.stream].consume(one.group, (event, context) => handle(worker, one, event, context), {
      from: one.from,
      ...(one.stream === 'jobs' ? jobOptions(worker) : { attempts }),
      ttlMs,
    }),
  )
}

/** A few consumers keep the order of the partition, as while a change of that option is rolled out. */
function jobOptions({ world }: Worker): Partial<ConsumeOptions> {
  const order = world.random.chance(0.85) ? 'key' : 'partition'
  return { order, retryForMs: 1_000, timeoutMs: 400, backoff: { initialMs: 200, maxMs: 500 } }
}

async function handle(worker: Worker, of: Group, { sequence, value }: Event<string>, context: Context): Promise<void> {
  const { world } = worker
  const { random, isCalm } = world
  const { stream, group, hasEffect } = of
  const event = { stream, group, sequence, hasEffect, label: labelOf(value) }
  world.tell({ kind: 'event begun', ...event })
  if (!isCalm && group === 'mailing' && event.label % deadlyEvery === 0) {
    worker.die()
    await new Promise(() => undefined)
  }
  // Some handlers take so long that the grant of their partition ends first.
  if (random.chance(0.3)) await takeTime(worker, !isCalm && random.chance(0.05) ? 2_000 : 30)
  if (isNitroError(context.signal.reason, 'Timeout')) world.hit('group: handler went on after its time limit')
  const failureRate = stream === 'jobs' ? 0.25 : 0.04
  if (event.label % poisonEvery === 0 || (!isCalm && random.chance(failureRate)))
    throw new Error('this is not to be handled')
  if (hasEffect) await writeEffect(worker, event, context)
  world.tell({ kind: 'event handled', ...event })
  // Once the transaction has committed, an error must change nothing.
  if (hasEffect && random.chance(0.04)) throw new Error('this comes too late')
}

/** Some effects include an event in another stream. */
async function writeEffect({ world, streams, source }: Worker, event: EventDelivery, context: Context): Promise<void> {
  const effect = context.txn().then(put(effectKey(event), source))
  const options = !world.isCalm && world.random.chance(0.03) ? { timeoutMs: world.random.between(1, 20) } : {}
  if (world.random.chance(0.8)) {
    await effect.commit(options)
    return
  }
  const request = { stream: 'ticks', count: 1, key: 'bills', id: undefined } as const
  await recorded(world, request, undefined, async ([value = '']) => {
    const { results } = await effect.then(streams.ticks.appended(value, { key: request.key })).commit(options)
    return results[1] as { readonly sequence: number }
  })
}
