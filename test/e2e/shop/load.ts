/** Many users shop while the replicas are deployed and killed. Then the stored data must agree with what they were told. */
import { isDeepStrictEqual } from 'node:util'
import type { Order, Product } from '../../../examples/shop/stock.ts'
import { type Report, expect, sleep, until } from '../harness/index.ts'
import { Balancer } from './balancer.ts'
import { Crowd, limit, windowMs } from './crowd.ts'
import { Customer } from './customer.ts'
import { Deployment } from './deployment.ts'

const plans = {
  whole: { users: 2_000, requests: 200_000, sessionMs: 60_000, faults: ['roll', 'kill', 'roll', 'kill', 'roll'] },
  short: { users: 100, requests: 5_000, sessionMs: 40_000, faults: ['roll', 'kill'] },
}
type Plan = typeof plans.whole

export async function load(report: Report, directory: string, isShort: boolean): Promise<void> {
  const plan = isShort ? plans.short : plans.whole
  // At the usual cost, hashing the passwords would take most of an hour.
  await using shop = await Deployment.start(directory, { SESSION_MS: String(plan.sessionMs), PASSWORD_COST: '64' })
  const balancer = new Balancer(shop)
  const crowd = new Crowd(balancer, plan.users)
  const { customers } = crowd
  const idler = new Customer(balancer, 'idler')
  await idler.signUp()
  const delivered = new Map([...(await shop.valuesOf<Product>('products/'))].map(([id, { stock }]) => [id, stock]))
  const deliver = async (id: string, stock: number): Promise<void> => {
    await putProduct(shop, balancer, id, stock)
    delivered.set(id, stock)
  }
  await deliver('tea', 1_000_000)

  const greedy = { path: '/', from: balancer.newAddress() }
  await report.check('a limit of 100 admits exactly 100 of 300 simultaneous requests to three replicas', async () => {
    const answers = await Promise.all(Array.from({ length: 3 * limit }, () => balancer.send(greedy)))
    const [admitted, refused] = [200, 429].map((wanted) => answers.filter(({ status }) => status === wanted).length)
    expect(admitted === limit && refused === 2 * limit, `${admitted} were admitted, and ${refused} refused`)
  })

  const isRight = await report.check(
    'through deploys and kills, no request fails, no login is lost, no logout undone, no limit exceeded',
    async () => {
      await crowd.during(() => causeFaults(report, shop, crowd, plan, deliver))
      expect(crowd.limitedVisitors > 0 && balancer.repeated > 0, 'no visitor was limited, or no request interrupted')
      return `${crowd.requests} requests of ${plan.users} users, ${balancer.repeated} interrupted; ${crowd.limitedVisitors} visitors limited`
    },
  )
  if (!isRight) return

  await report.check('sessions in use outlast their time to live, and an idle one has ended', async () => {
    const old = customers.filter(({ loggedInMs }) => performance.now() - loggedInMs > plan.sessionMs)
    expect(old.length > 0, 'no session is old enough')
    await inBatches(customers, (customer) => customer.browse())
    expect(!(await idler.isLoggedIn()), 'the idle user is still logged in')
    return `${old.length} sessions`
  })
  await report.check('no cookie works after its logout', async () => {
    const ended = customers.flatMap((customer) => customer.endedCookies.map((cookie) => ({ customer, cookie })))
    expect(ended.length > 0, 'nobody has logged out')
    await inBatches(ended, ({ customer, cookie }) => customer.tryEndedCookie(cookie))
    return `${ended.length} logouts`
  })
  await report.check('each e-mail address has one account, although two asked for it at once', async () => {
    const stored = new Set((await shop.valuesOf('accounts/')).keys())
    const wanted = new Set([idler, ...customers].map(({ email }) => email))
    expect(isDeepStrictEqual(stored, wanted), `${wanted.size} addresses have ${stored.size} accounts`)
  })
  await report.check('each account has got its welcome mail', () => checkMails(shop))
  await report.check('exactly the confirmed orders are stored, and nothing is oversold', () =>
    checkStock(shop, customers, delivered),
  )
  await report.check('a visitor who was limited is admitted again', async () => {
    await until('the minute ends', async () => (await balancer.send(greedy)).status === 200, {
      timeoutMs: 2 * windowMs,
    })
  })
  await report.check('no replica has logged an error', () => shop.expectNoErrors())
}

/** Spreads the faults over the requests. A scarce product goes on sale just before each of them. */
async function causeFaults(
  report: Report,
  shop: Deployment,
  crowd: Crowd,
  plan: Plan,
  deliver: (id: string, stock: number) => Promise<void>,
): Promise<void> {
  const startMs = performance.now()
  const idleSessionsEnd = sleep(1.25 * plan.sessionMs)
  for (const [at, fault] of plan.faults.entries()) {
    await crowd.reach((at * plan.requests) / plan.faults.length)
    await deliver(`offer-${at}`, plan.users / 10)
    crowd.offer = `offer-${at}`
    const when = `after ${Math.round((performance.now() - startMs) / 1000)} s and ${crowd.requests} requests`
    report.note(`${fault === 'roll' ? 'a rolling deploy begins' : 'the leader is killed'} ${when}`)
    if (fault === 'roll') await shop.roll()
    else {
      const killed = await shop.killLeader()
      await crowd.reach(crowd.requests + 1_000)
      await shop.startReplica(killed)
    }
  }
  await crowd.reach(plan.requests)
  await idleSessionsEnd
}

/** Writes a product as another tool would, and waits until the catalogue of every replica shows it. */
export async function putProduct(shop: Deployment, balancer: Balancer, id: string, stock: number): Promise<void> {
  await using client = await shop.connect()
  await client.store.collection<Product>('products/').put(id, { name: `New ${id}`, cents: 100, stock })
  await until(`every catalogue has ${id}`, async () => {
    const answers = await Promise.all(shop.serving.map(() => balancer.send({ path: '/', from: balancer.newAddress() })))
    return answers.every(({ page }) => page.includes(`New ${id}`))
  })
}

export async function checkMails(shop: Deployment): Promise<void> {
  const lines = shop.log.filter((line) => line.includes('a mail would be sent'))
  const sent = new Set(lines.map((line) => JSON.parse(line).to.toLowerCase()))
  const missing = [...(await shop.valuesOf('accounts/')).keys()].filter((email) => !sent.has(email))
  expect(missing.length === 0, `no mail went to ${missing.join(', ')}`)
}

export async function checkStock(
  shop: Deployment,
  customers: readonly Customer[],
  delivered: ReadonlyMap<string, number>,
): Promise<string> {
  const confirmed = new Map(customers.flatMap(({ orders }) => [...orders]))
  const stored = new Map(
    [...(await shop.valuesOf<Order>('orders/'))].map(([id, { lines }]) => [id.split('/')[1], lines]),
  )
  expect(
    isDeepStrictEqual(stored, confirmed),
    `${stored.size} stored orders differ from ${confirmed.size} confirmed ones`,
  )
  const lines = [...confirmed.values()].flat()
  for (const [id, { stock }] of await shop.valuesOf<Product>('products/')) {
    const sold = lines.reduce((sum, { product, quantity }) => sum + (product === id ? quantity : 0), 0)
    expect(
      stock >= 0 && sold + stock === delivered.get(id),
      `of ${delivered.get(id)} ${id}, ${sold} are sold and ${stock} left`,
    )
  }
  const refused = customers.reduce((sum, { soldOut }) => sum + soldOut, 0)
  expect(confirmed.size > 0 && refused > 0, 'nothing was sold, or nothing sold out')
  return `${confirmed.size} orders, and ${refused} refused`
}

async function inBatches<T>(items: readonly T[], visit: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += 100) await Promise.all(items.slice(at, at + 100).map(visit))
}
