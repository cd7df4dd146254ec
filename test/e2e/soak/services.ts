/** Makes numbered calls of the service `orders`, and checks that the event of each call takes effect once. */
import { silentLogger } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { expect, until } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import { Loops } from './loops.ts'
import type { LoadContext, RunningLoad } from './loops.ts'

const customers = Array.from({ length: 10 }, (_, at) => `customer-${at}`)
const padding = 'x'.repeat(1_000)
const everyMs = 500

export async function startCalls({ clients: [client], latencies, load }: LoadContext): Promise<RunningLoad> {
  const app = createApp({ cluster: client, logger: silentLogger })
  await until('both instances are registered', async () => (await app.instances('orders')).instances.length === 2)
  const loops = new Loops(load)
  const placed = new Map<string, number>()
  const handled = async (customer: string): Promise<{ count: number; misplaced: number }> =>
    (await client.store.get(`default/counts/${customer}`))?.json() ?? { count: 0, misplaced: 0 }

  for (const customer of customers) {
    loops.start(everyMs, async (number) => {
      const order = { customer, number, padding }
      const answer = await latencies.time('call', () =>
        app.call('orders', 'place', order, { timeoutMs: hangTimeoutMs }),
      )
      expect(answer === number, `call ${number} of ${customer} was answered with ${String(answer)}`)
      placed.set(customer, number)
      expect((await handled(customer)).misplaced === 0, `an event of ${customer} was lost, doubled or out of order`)
    })
  }

  const check = async (): Promise<string> => {
    for (const [customer, last] of placed) {
      await until(`${last} events of ${customer} are handled`, async () => (await handled(customer)).count >= last)
      const { count, misplaced } = await handled(customer)
      expect(count === last && misplaced === 0, `${customer} counts ${count} of ${last} events, ${misplaced} misplaced`)
    }
    const calls = [...placed.values()].reduce((sum, count) => sum + count, 0)
    const { first, last } = await app.stream('orders').status()
    expect(last === calls, `${calls} calls have appended ${last} events`)
    await app.close()
    return `${calls} events, of which retention has dropped ${first - 1}`
  }
  return { claim: 'every call is answered, and its event takes effect once, in order', loops, check }
}
