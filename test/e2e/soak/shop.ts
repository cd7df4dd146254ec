/** The shop's customers at a steady rate, on three replicas with a cluster of their own. The first replica never restarts. */
import { mkdirSync } from 'node:fs'
import type { Product } from '../../../examples/shop/stock.ts'
import { Balancer } from '../shop/balancer.ts'
import { Crowd } from '../shop/crowd.ts'
import { Deployment } from '../shop/deployment.ts'
import { checkMails, checkStock, putProduct } from '../shop/load.ts'
import { checkReports, nextReport } from '../shop/report.ts'
import { Loops } from './loops.ts'
import type { LoadContext, RunningLoad } from './loops.ts'

const users = 300
const loopCount = 10
const everyMs = 200
const reportMs = 20_000
const teaStock = 1_000_000

export function startShop(directory: string, environment: Readonly<Record<string, string>>): Promise<Deployment> {
  mkdirSync(directory)
  const settings = { SESSION_MS: '120000', PASSWORD_COST: '64', REPORT_CRON: `*/${reportMs / 1000} * * * * *` }
  return Deployment.start(directory, { ...environment, ...settings })
}

/** The default history would take most of an hour to fill, and the replicas' memory would grow until then. */
export async function limitHistory(shop: Deployment, historyRevisions: number): Promise<void> {
  await using owner = await shop.connect()
  await owner.admin.configure({ historyRevisions })
}

export async function startCustomers(shop: Deployment, { latencies, load }: LoadContext): Promise<RunningLoad> {
  const balancer = new Balancer(shop)
  const crowd = new Crowd(balancer, users)
  await putProduct(shop, balancer, 'tea', teaStock)
  const delivered = new Map([...(await shop.valuesOf<Product>('products/'))].map(([id, { stock }]) => [id, stock]))
  const firstReportMs = await nextReport(shop, 0)
  const loops = new Loops(load)
  for (let at = 0; at < loopCount; at++) loops.start(everyMs, () => latencies.time('visit', () => crowd.visit()))
  const check = async (): Promise<string> => {
    await checkMails(shop)
    const orders = await checkStock(shop, crowd.customers, delivered)
    const reports = await checkReports(shop, firstReportMs, reportMs)
    shop.expectNoErrors()
    return `${crowd.requests} requests; ${orders}; the report ran ${reports}`
  }
  return { claim: 'the shop has lost no login, order, mail or report', loops, check }
}

/** Restarts the second or third replica. It is not killed, since that may interrupt a report, which is not repeated. */
export async function restartReplica(shop: Deployment, round: number): Promise<void> {
  const at = 1 + (round % 2)
  await shop.stopReplica(at)
  await shop.startReplica(at)
}
