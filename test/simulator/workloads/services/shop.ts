/**
 * The two services of the simulator's service workload: their contract, and handlers that report every call to the
 * checkers.
 */
import { many, service, type } from '../../../../src/platform/service/index.ts'
import type { App, Context, Definition, HandlersOf } from '../../../../src/platform/service/index.ts'
import { put } from '../../../../src/store/index.ts'
import { effectsPrefix } from '../../checkers/services/keyed-effects.ts'
import type { ServiceFact } from '../../checkers/services/facts.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'

/** The header with the number of a call. */
export const callHeader = 'x-call'

const endpoints = {
  /** With hops, the answer comes from another service. */
  look: { input: type<{ readonly hops: number }>(), output: type<string>(), reads: true },
  buy: { input: type<{ readonly item: string }>(), output: type<string>() },
  set: { input: type<{ readonly item: string }>(), output: type<string>(), idempotent: true },
  /**
   * Writes the id of this handler run under the key, in the transaction that also stores its response, which is the
   * same id.
   */
  pay: { input: type<{ readonly key: string }>(), output: type<string>() },
  count: { input: type<{ readonly to: number }>(), output: many(type<number>()) },
} as const

export type Shop = Definition<typeof endpoints>

const shop: Shop = service('shop', endpoints)
const stock: Shop = service('stock', endpoints)
export const services: readonly Shop[] = [shop, stock]

/** The parts that apps of a run share. */
export interface ServiceWorld {
  readonly random: SeededRandom
  /** Whether the faults have ended. Calls then get no short timeouts. */
  readonly isCalm: boolean
  tell(fact: ServiceFact): void
  /** A number that is given out only once. */
  fresh(): number
}

/** The handlers of one instance. */
export function handlersOf(
  world: ServiceWorld,
  instance: string,
  app: App,
  { scheduler }: Life,
): HandlersOf<typeof endpoints> {
  const { random } = world
  const takeTime = (maxMs = 40): Promise<void> =>
    new Promise((resolve) => void scheduler.after(random.between(0, maxMs), resolve))
  /** Half of the calls are answered in the turn in which they come. */
  const answer = ({ headers }: Context, text: string): string | Promise<string> => {
    world.tell({ kind: 'call seen', call: headers.get(callHeader) ?? '', instance })
    return random.chance(0.5) ? text : takeTime().then(() => text)
  }
  /** Some calls take long, so that instances die with calls in flight and with claimed idempotency keys. */
  const linger = (): Promise<void> => takeTime(!world.isCalm && random.chance(0.5) ? 1_500 : undefined)
  const other = app.client(stock)
  return {
    look: ({ hops }, context) => (hops === 0 ? answer(context, 'seen') : other.look({ hops: hops - 1 })),
    buy: ({ item }, context) => answer(context, item),
    async set({ item }, context) {
      await answer(context, item)
      await linger()
      return item
    },
    async pay({ key }, context) {
      const run = `${instance}.${world.fresh()}`
      await answer(context, run)
      await linger()
      await context
        .txn(run)
        .then(put(`${effectsPrefix}${key}`, run))
        .commit()
      return run
    },
    async *count({ to }, context) {
      for (let i = 1; i <= to; i++) {
        yield i
        if (i === 1) await answer(context, '')
      }
    },
  }
}
