/** The traffic of the shop: customers who take turns, and visitors who ask for more than the rate limit allows. */
import { seededRandom } from '../../../bench/harness/random.ts'
import { expect, sleep } from '../harness/index.ts'
import type { Balancer } from './balancer.ts'
import { Customer } from './customer.ts'

export const limit = 100
export const windowMs = 60_000

export class Crowd {
  readonly customers: readonly Customer[]
  /** The product that is scarce at present. */
  offer = 'pot'
  limitedVisitors = 0
  private isOver = false
  private readonly waiting: number[]
  private readonly random = seededRandom()
  private readonly balancer: Balancer

  constructor(balancer: Balancer, users: number) {
    this.balancer = balancer
    this.customers = Array.from({ length: users }, (_, at) => new Customer(balancer, `user${at}`))
    this.waiting = [...this.customers.keys()]
  }

  /** The answered and pending requests of the customers. */
  get requests(): number {
    return this.customers.reduce((sum, { requests }) => sum + requests, 0)
  }

  /** Keeps the traffic up until `events` has ended, or an answer is wrong. */
  async during(events: () => Promise<void>): Promise<void> {
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!this.isOver) await step()
    }
    const tasks = [
      events(),
      ...Array.from({ length: 64 }, () => repeat(() => this.visit())),
      ...Array.from({ length: 4 }, () => repeat(() => this.exceedLimit())),
    ]
    const first = Promise.race(tasks).finally(() => (this.isOver = true))
    await Promise.allSettled([first, ...tasks])
    await Promise.all([first, ...tasks])
  }

  /** Lets the customer act who has waited longest. */
  async visit(): Promise<void> {
    const at = this.waiting.shift() ?? 0
    await this.act(this.customers[at], at % 2 === 0)
    this.waiting.push(at)
  }

  /** Waits until the customers have made so many requests. */
  async reach(requests: number): Promise<void> {
    while (this.requests < requests && !this.isOver) await sleep(50)
    expect(!this.isOver, 'the traffic has ended')
  }

  private async act(customer: Customer, staysLoggedIn: boolean): Promise<void> {
    if (customer.requests === 0) return customer.signUp()
    const percent = this.random.u32() % 100
    const quantity = 1 + (this.random.u32() % 3)
    if (percent < 3)
      return customer.buy([
        { product: 'tea', quantity },
        { product: this.offer, quantity },
      ])
    if (percent < 5) return customer.buy([{ product: 'tea', quantity }])
    if (percent < 9 && !staysLoggedIn) return customer.logOutAndIn()
    if (percent < 15) await customer.tryEndedCookie()
    return customer.browse()
  }

  /** A new visitor asks until the shop has refused ten times. */
  private async exceedLimit(): Promise<void> {
    const from = this.balancer.newAddress()
    const startMs = performance.now()
    let [sent, admitted, refused] = [0, 0, 0]
    while (refused < 10 && !this.isOver) {
      const { status, attempts } = await this.balancer.send({ path: '/login', from })
      sent += attempts
      expect(status === 200 || (status === 429 && sent > limit), `request ${sent} of a visitor gets status ${status}`)
      if (status === 200) admitted++
      else refused++
      const windows = Math.ceil((performance.now() - startMs) / windowMs)
      expect(admitted <= limit * windows, `the limit has admitted ${admitted} requests in ${windows} min`)
    }
    if (refused > 0) this.limitedVisitors++
  }
}
