/** A user of the shop, who remembers what the shop has confirmed, and compares every answer with that. */
import { randomUUID } from 'node:crypto'
import type { Line } from '../../../examples/shop/stock.ts'
import { expect } from '../harness/index.ts'
import type { Answer, Balancer, Question } from './balancer.ts'

const userOn = ({ page }: Answer): string | undefined => /id="user">([^<]*)/.exec(page)?.[1]

export class Customer {
  requests = 0
  soldOut = 0
  loggedInMs = 0
  /** The confirmed orders, by their ids. */
  readonly orders = new Map<string, readonly Line[]>()
  /** The cookies of the sessions that this user has logged out of. */
  readonly endedCookies: string[] = []
  readonly email: string
  private name: string
  private cookie: string | undefined
  private from = ''
  private readonly balancer: Balancer

  constructor(balancer: Balancer, name: string) {
    this.balancer = balancer
    this.name = name
    this.email = `${name}@example.com`
  }

  /** Signs up twice at once, under two names and with two spellings of the address, and goes on as the one who got it. */
  async signUp(): Promise<void> {
    const forms = [this.email, this.email.toUpperCase()].map((email, at) => {
      return { email, name: `${this.name}-${at}`, password: `password of ${this.email}` }
    })
    const answers = await Promise.all(forms.map((form) => this.send('/signup', [303, 409], form)))
    const winners = forms.filter((_, at) => answers[at].status === 303)
    expect(winners.length <= 1, `${this.email} has got two accounts`)
    // A sign-up whose answer was lost finds its own account when it is repeated.
    const possible = winners.length > 0 ? winners : forms.filter((_, at) => answers[at].attempts > 1)
    await this.logIn()
    this.name = userOn(await this.send('/', [200])) ?? 'nobody'
    expect(
      possible.some(({ name }) => name === this.name),
      `${this.email} logs in as ${this.name}`,
    )
  }

  async isLoggedIn(): Promise<boolean> {
    return userOn(await this.send('/', [200])) === this.name
  }

  async browse(): Promise<void> {
    expect(await this.isLoggedIn(), `${this.name} has lost the login`)
  }

  /** Fills the basket, and clicks twice on "Buy". */
  async buy(lines: readonly Line[]): Promise<void> {
    for (const line of lines) await this.putInBasket(line)
    const id = randomUUID()
    const answers = await Promise.all([1, 2].map(() => this.send('/orders', [303, 409], { id })))
    if (answers.some(({ status }) => status === 303)) this.orders.set(id, lines)
    else {
      this.soldOut++
      for (const { product } of lines) await this.putInBasket({ product, quantity: 0 })
    }
    const shown = await this.countOrders()
    expect(shown === this.orders.size, `${this.name} sees ${shown} of ${this.orders.size} orders`)
  }

  async countOrders(): Promise<number> {
    return (await this.send('/orders', [200])).page.split('class="row"').length - 1
  }

  /** Logs out while other tabs change and extend the session, and logs in again. */
  async logOutAndIn(): Promise<void> {
    await Promise.all([
      this.send('/logout', [303], {}),
      this.send('/basket', [303], { product: 'tea', quantity: '1' }),
      this.send('/', [200]),
    ])
    this.endedCookies.push(this.cookie ?? '')
    this.cookie = undefined
    await this.tryEndedCookie()
    await this.logIn()
  }

  async tryEndedCookie(cookie = this.endedCookies.at(-1)): Promise<void> {
    if (cookie === undefined) return
    expect(userOn(await this.send('/', [200], undefined, cookie)) === undefined, `a logout of ${this.name} is undone`)
  }

  private async logIn(): Promise<void> {
    const form = { email: this.email, password: `password of ${this.email}` }
    this.cookie = (await this.send('/login', [303], form)).cookie
    this.loggedInMs = performance.now()
  }

  private async putInBasket({ product, quantity }: Line): Promise<void> {
    const { location } = await this.send('/basket', [303], { product, quantity: String(quantity) })
    expect(location === '/', `${this.name} has lost the login`)
  }

  private async send(
    path: string,
    statuses: readonly number[],
    form?: Question['form'],
    cookie = this.cookie,
  ): Promise<Answer> {
    // A customer moves to a new address before the limit, so that any refusal is wrong, however fast the machine is.
    if (this.requests++ % 80 === 0) this.from = this.balancer.newAddress()
    const answer = await this.balancer.send({ path, from: this.from, cookie, form })
    expect(statuses.includes(answer.status), `${this.name} gets status ${answer.status} for ${path}`)
    return answer
  }
}
