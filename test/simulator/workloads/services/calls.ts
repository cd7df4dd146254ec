/**
 * The kinds of calls in the simulator's service workload. A new kind needs a {@link ServiceOperation} here, and its
 * name in the list at the end.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { App, CallOptions } from '../../../../src/platform/service/index.ts'
import type { CallBegan } from '../../checkers/services/facts.ts'
import { callHeader, services } from './shop.ts'
import type { ServiceWorld, Shop } from './shop.ts'

/** An app that calls, in one life of its process. */
export interface Caller {
  readonly name: string
  readonly app: App
  readonly world: ServiceWorld
  /**
   * Recently used idempotency keys, each for one service, so that several calls use the same key. Only callers of the
   * same user share the list, because keys are scoped by user.
   */
  readonly keys: { readonly of: Shop; readonly key: string }[]
}

export interface ServiceOperation {
  /** How often the operation is chosen, relative to the others. */
  readonly weight: number
  /** Makes one call. Resolves when it has ended, with or without success. Throws only for bugs in the simulator. */
  run(caller: Caller): Promise<void>
}

/** Some calls get a timeout so short that it can expire at any stage of the call. */
const shortMs = 400
const patientMs = 4_000
/** The key of a call whose instance died is free when the session of that instance has ended. */
const veryPatientMs = 15_000
const keysMax = 6

/** Records a call from its beginning to its end. */
async function record(
  { name, world }: Caller,
  about: Pick<CallBegan, 'what' | 'mayRunTwice' | 'key'>,
  run: (options: CallOptions) => Promise<string>,
): Promise<void> {
  const { random, isCalm } = world
  const call = `${name}/${world.fresh()}`
  world.tell({ kind: 'call began', call, ...about })
  const longMs = about.key !== undefined && random.chance(0.6) ? veryPatientMs : patientMs
  const timeoutMs = isCalm ? undefined : random.chance(0.2) ? random.between(1, shortMs) : longMs
  try {
    const answer = await run({ headers: { [callHeader]: call }, timeoutMs, idempotencyKey: about.key })
    world.tell({ kind: 'call ended', call, outcome: { how: 'answered', answer } })
  } catch (error) {
    if (!isNitroError(error)) throw error
    const { code, executed, message } = error
    world.tell({ kind: 'call ended', call, outcome: { how: 'failed', code, executed, message } })
  }
}

/** A call with one answer and without a key. */
function plain(
  weight: number,
  endpoint: 'look' | 'buy' | 'set',
  run: (client: ReturnType<typeof clientOf>, item: string, options: CallOptions) => Promise<string>,
): ServiceOperation {
  return {
    weight,
    run(caller) {
      const { random } = caller.world
      const to = random.pick(services)
      const about = { what: `${to.name}.${endpoint}`, mayRunTwice: endpoint !== 'buy', key: undefined }
      return record(caller, about, (options) => run(clientOf(caller, to), `${random.u32()}`, options))
    },
  }
}

const clientOf = ({ app }: Caller, to: Shop): ReturnType<typeof app.client<Shop['endpoints']>> => app.client(to)

const look = plain(3, 'look', (client, item, options) => client.look({ hops: Number(item) % 2 }, options))
const buy = plain(4, 'buy', (client, item, options) => client.buy({ item }, options))
const set = plain(2, 'set', (client, item, options) => client.set({ item }, options))

/** Some of these calls reuse the key of another call, which may be in flight elsewhere. */
const pay: ServiceOperation = {
  weight: 2,
  run(caller) {
    const { world, keys } = caller
    const { random } = world
    if (keys.length === 0 || random.chance(0.6)) keys.push({ of: random.pick(services), key: `k${world.fresh()}` })
    if (keys.length > keysMax) keys.shift()
    const { of, key } = random.pick(keys)
    return record(caller, { what: `${of.name}.pay`, mayRunTwice: true, key }, (options) =>
      clientOf(caller, of).pay({ key }, options),
    )
  },
}

/** Reads a stream, sometimes only its beginning. */
const count: ServiceOperation = {
  weight: 1,
  run(caller) {
    const { random } = caller.world
    const to = random.pick(services)
    const length = Math.floor(random.between(1, 6))
    const enough = random.chance(0.2) ? 1 : length
    return record(caller, { what: `${to.name}.count`, mayRunTwice: false, key: undefined }, async (options) => {
      const seen: number[] = []
      for await (const one of clientOf(caller, to).count({ to: length }, options)) {
        seen.push(one)
        if (one === enough) break
      }
      return seen.join()
    })
  },
}

export const serviceOperations: readonly ServiceOperation[] = [look, buy, set, pay, count]
