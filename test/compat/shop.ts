/**
 * Three replicas of the previous release's shop are upgraded to this build and rolled back, while customers work through a round-robin
 * balancer. The shop's code gets only the upgrade steps of the changelog. No request may fail or be repeated, and nobody may be logged out.
 */
import { randomBytes } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { expect, freePorts, sleep, until } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { Balancer } from '../e2e/shop/balancer.ts'
import { Customer } from '../e2e/shop/customer.ts'
import type { Build, Builds } from './builds.ts'
import { ReleasedShop, oneTea } from './life/released-shop.ts'
import { stepsUpTo } from './upgrade-steps.ts'

const places = [0, 1, 2]
const buyerCount = 6
/** So many customers log in at each stage and then stay away, so each build finds sessions that only the other has written. */
const visitorCount = 10
const drainMs = 1_000
const hangTimeoutMs = 120_000

export async function shop(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('the shop of the release on three replicas')
  const edits = stepsUpTo().filter(({ files }) => files.some((file) => file.startsWith('examples/shop/')))
  report.note(`the upgrade steps make ${edits.length} edits in its code`)
  for (const { find, replace } of edits) report.note(`  ${find} => ${replace}`)

  await using replicas = await ReleasedShop.install(directory, builds)
  const balancer = new Balancer(replicas)
  const peers = (await freePorts(places.length)).map((port) => `127.0.0.1:${port}`)
  const settings = { DISCOVER: peers.join(), JOIN_SECRET: randomBytes(32).toString('hex') }
  const customers: Customer[] = []
  let buyers: Customer[] = []

  async function signUp(count: number): Promise<Customer[]> {
    const added = Array.from({ length: count }, (_, at) => new Customer(balancer, `user-${customers.length + at}`))
    customers.push(...added)
    await Promise.all(added.map((customer) => customer.signUp()))
    return added
  }

  /** Each buyer completes at least two more orders. */
  async function progress(): Promise<void> {
    const before = buyers.map(({ orders }) => orders.size)
    const haveBought = (): boolean => buyers.every(({ orders }, at) => orders.size >= before[at] + 2)
    await until('everybody has bought', haveBought, { timeoutMs: hangTimeoutMs })
  }

  /** Replaces one replica after the other under load. New visitors log in beside each mix of the builds. */
  async function deploy(build: Build): Promise<string> {
    replicas.use(build)
    let isOver = false
    const buying = buyers.map(async (buyer) => {
      for (; !isOver; await sleep(50)) await buyer.browse().then(() => buyer.buy(oneTea))
    })
    const replacing = async (): Promise<void> => {
      for (const at of places) {
        await replicas.stop(at, drainMs)
        await replicas.start(at, settings)
        await Promise.all([signUp(visitorCount), progress()])
      }
    }
    await Promise.all([replacing(), ...buying].map((work) => work.finally(() => (isOver = true))))
    expect(balancer.repeated === 0, `${balancer.repeated} requests lost their connection`)
    return `${customers.reduce((sum, { requests }) => sum + requests, 0)} requests so far`
  }

  async function checkLogins(): Promise<string> {
    for (const customer of customers) await customer.browse()
    return `${customers.length} customers`
  }

  const steps: Readonly<Record<string, () => Promise<string | void>>> = {
    async 'customers log in on the release'() {
      await Promise.all(places.map((at) => replicas.start(at, settings)))
      buyers = await signUp(buyerCount)
      await signUp(visitorCount)
    },
    'it is upgraded under load, and no request fails': () => deploy(builds.current),
    'nobody is logged out on this build': checkLogins,
    'it is rolled back under load, and no request fails': () => deploy(builds.released),
    'nobody is logged out on the release': checkLogins,
    'every confirmed order is there': () => replicas.checkOrders(peers, customers),
    // A replica that cannot read its directory joins anew, which would hide a change of the stored form.
    'no replica has set its data aside, or logged an error'() {
      const aside = readdirSync(replicas.dataDir, { recursive: true, encoding: 'utf8' }).find((path) =>
        path.includes('set-aside'),
      )
      expect(aside === undefined, `there is ${aside}`)
      return Promise.resolve(replicas.expectNoErrors())
    },
  }
  for (const [name, step] of Object.entries(steps)) if (!(await report.check(name, step))) return
}
