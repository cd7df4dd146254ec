/**
 * A test service that appends an event for each call, and consumes these events. For each customer it counts the
 * events, and those among them whose number is not the next one.
 */
import { put } from 'nitrostate/client'
import { createApp } from 'nitrostate/service'

interface Order {
  readonly customer: string
  readonly number: number
}

const app = createApp({ name: 'orders', plugins: [{ name: 'tell', ready: () => console.log('ready') }] })
const { store } = await app.state()
// The stream is full after about three minutes.
const orders = app.stream<Order>('orders', { retainBytes: 4 << 20 })

orders.consume(
  'counting',
  async ({ value: { customer, number } }, context) => {
    const key = `default/counts/${customer}`
    const { count = 0, misplaced = 0 } = (await store.get(key))?.json<Record<string, number>>() ?? {}
    const next = { count: count + 1, misplaced: misplaced + (number === count + 1 ? 0 : 1) }
    await context
      .txn()
      .then(put(key, JSON.stringify(next)))
      .commit()
  },
  { from: 'earliest', retryForMs: 60_000 },
)

await app
  .handle({
    async place(order: Order) {
      await orders.append(order, { key: order.customer })
      return order.number
    },
  })
  .run()
