/**
 * Takes the shop of the previous release through its life with real processes, from one process to three replicas that come back from their
 * archive. Customers buy at every stage and during every stop, and all orders that the shop has confirmed must be there at the end.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, freePorts, sleep, until } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { Balancer } from '../e2e/shop/balancer.ts'
import { Customer } from '../e2e/shop/customer.ts'
import type { Build, Builds } from './builds.ts'
import { ReleasedShop, oneTea } from './life/released-shop.ts'

const places = [0, 1, 2]
/** Flags that are not deferred come on well within this time. */
const updatedMs = 5_000
/** A request that reaches the last replica after the others have stopped gets no answer, and the shop and Express log that. */
const withoutMajority = /^NitroError: no (?:answer|quorum)|"code":"Timeout"/

export async function life(report: Report, builds: Builds, directory: string): Promise<void> {
  const { released, current } = builds
  report.section('the life of the shop')
  await using shop = await ReleasedShop.install(directory, builds)
  const balancer = new Balancer(shop)
  const customers: Customer[] = []
  const peers = (await freePorts(places.length)).map((port) => `127.0.0.1:${port}`)
  const archive = join(directory, 'archive')
  const replicated = { DISCOVER: peers.join(), JOIN_SECRET: randomBytes(32).toString('hex') }
  const archived = {
    ...replicated,
    // The interval is so long that only an orderly stop can bring the last orders into the archive.
    BACKUP_MS: '600000',
    BACKUP_COMMAND: `cp "$1" '${archive}/'`,
    BACKUP_LIST_COMMAND: `ls '${archive}'`,
    BACKUP_FETCH_COMMAND: `while read -r name; do cp '${archive}/'"$name" "$1"; done < "$2"`,
  }

  /** Checks the orders of all earlier customers, and lets new ones buy before and during `work`. */
  async function whileBuying(work: () => Promise<unknown>): Promise<string> {
    for (const customer of customers) {
      const shown = await customer.countOrders()
      expect(shown >= customer.orders.size, `${customer.email} sees ${shown} of ${customer.orders.size} orders`)
    }
    const buyers = places.map((at) => new Customer(balancer, `user-${customers.length + at}`))
    await Promise.all(buyers.map((buyer) => buyer.signUp()))
    customers.push(...buyers)
    let isOver = false
    const buying = buyers.map(async (buyer) => {
      try {
        for (; !isOver; await sleep(100)) await buyer.buy(oneTea)
      } catch (error) {
        if (shop.serving.length > 0) throw error
      }
    })
    const bought = until('everybody has bought', () => buyers.every(({ orders }) => orders.size >= 3))
    await Promise.all([bought.then(work).finally(() => (isOver = true)), ...buying])
    return `${buyers.reduce((sum, { orders }) => sum + orders.size, 0)} orders`
  }

  async function runAlone(build: Build, forMs = 0): Promise<string> {
    shop.use(build)
    await shop.start(0, {})
    return whileBuying(() => sleep(forMs).then(() => shop.stop(0)))
  }

  const steps: Readonly<Record<string, () => Promise<string | void>>> = {
    'one process runs on the release': () => runAlone(released),
    'it is updated': () => runAlone(current, updatedMs),
    'it is rolled back': () => runAlone(released),
    'it is updated again': () => runAlone(current),
    async 'it grows into three replicas'() {
      await Promise.all(places.map((at) => shop.start(at, replicated)))
      return whileBuying(() => Promise.resolve())
    },
    'a rolling deploy gives them an archive, and no request fails'() {
      mkdirSync(archive)
      return whileBuying(async () => {
        for (const at of places) await shop.stop(at).then(() => shop.start(at, archived))
      })
    },
    async 'they are scaled to zero, and their disks are deleted'() {
      shop.expectNoErrors()
      const orders = await whileBuying(() => Promise.all(places.map((at) => sleep(at * 300).then(() => shop.stop(at)))))
      rmSync(shop.dataDir, { recursive: true })
      return orders
    },
    async 'they come back, and their customers are still logged in'() {
      // A restore waits for one and a half intervals.
      await Promise.all(places.map((at) => shop.start(at, { ...archived, BACKUP_MS: '1000' })))
      return whileBuying(() => Promise.resolve())
    },
    'every confirmed order is there': () => shop.checkOrders(peers, customers),
    'no process has logged another error': () => Promise.resolve(shop.expectNoErrors(withoutMajority)),
  }
  for (const [name, step] of Object.entries(steps)) if (!(await report.check(name, step))) return
}
