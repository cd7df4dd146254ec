/** The shop loses all its disks under load, three times, and comes back from an encrypted archive in S3. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Order, Product } from '../../../examples/shop/stock.ts'
import { generateBackupKey } from '../../../src/disk/index.ts'
import { type Report, expect, sleep, until } from '../harness/index.ts'
import { startS3 } from '../recover/archive.ts'
import { Balancer } from './balancer.ts'
import { Customer } from './customer.ts'
import { Deployment } from './deployment.ts'

const intervalMs = 5_000
const stock = 1_000_000
const lines = [{ product: 'tea', quantity: 1 }]

export async function restore(report: Report, directory: string): Promise<void> {
  if (spawnSync('rclone', ['version']).status !== 0)
    return report.note('left out: rclone is not on the PATH (conda-forge: rclone)')
  const at = (name: string): string => join(directory, name)
  const { privateKey, publicKey } = await generateBackupKey()
  writeFileSync(at('key'), privateKey)
  const s3 = await startS3(at)
  try {
    await using shop = await Deployment.start(directory, {
      PASSWORD_COST: '64',
      FOUND_UNTIL: new Date(Date.now() + 120_000).toISOString(),
      BACKUP_MS: String(intervalMs),
      BACKUP_COMMAND: s3.command,
      BACKUP_FETCH_COMMAND: s3.fetchCommand,
      BACKUP_LIST_COMMAND: s3.listCommand,
      BACKUP_ENCRYPT_TO: publicKey,
      BACKUP_KEY_FILE: at('key'),
    })
    await loseThreeTimes(report, shop)
  } finally {
    await s3.server.kill()
  }
}

async function loseThreeTimes(report: Report, shop: Deployment): Promise<void> {
  const balancer = new Balancer(shop)
  const promised = new Map<Customer, readonly string[]>()
  for (const loss of [1, 2, 3]) {
    const isRight = await report.check(`loss ${loss} keeps every order that is two intervals old`, async () => {
      await using client = await shop.connect()
      if (loss === 1) await client.store.collection('products/').put('tea', { name: 'Tea', cents: 100, stock })
      const customers = Array.from({ length: 10 }, (_, number) => new Customer(balancer, `user-${loss}-${number}`))
      await Promise.all(customers.map((customer) => customer.signUp()))
      let token = Infinity
      await whileBuying(shop, customers, async () => {
        await until('everybody has bought', () => customers.every(({ orders }) => orders.size >= 10), {
          timeoutMs: 120_000,
        })
        for (const customer of customers) promised.set(customer, [...customer.orders.keys()])
        await sleep(2 * intervalMs)
        token = await client.sync.withLock(`before-${loss}`, (lock) => lock.token)
        await shop.loseAll()
      })
      await Promise.all([0, 1, 2].map((replica) => shop.startReplica(replica)))
      await using later = await shop.connect()
      expect((await later.sync.withLock(`after-${loss}`, (lock) => lock.token)) > token, 'a fencing token has fallen')
      const restores = shop.log.filter((line) => line.includes('restored the newest point')).length
      expect(restores === loss, `${restores} restores after ${loss} losses`)
      return await checkOrders(shop, promised)
    })
    if (!isRight) return
  }
  await report.check('no replica has logged an error', () => shop.expectNoErrors())
}

/** Requests may fail only once no replica serves. */
async function whileBuying(shop: Deployment, customers: readonly Customer[], work: () => Promise<void>): Promise<void> {
  const buying = customers.map(async (customer) => {
    try {
      for (;;) await Promise.all([customer.buy(lines), sleep(200)])
    } catch (error) {
      if (shop.serving.length > 0) throw error
    }
  })
  await Promise.all([work(), ...buying])
}

async function checkOrders(shop: Deployment, promised: ReadonlyMap<Customer, readonly string[]>): Promise<string> {
  const stored = new Map([...(await shop.valuesOf<Order>('orders/'))].map(([id, order]) => [id.split('/')[1], order]))
  for (const [customer, ids] of promised) {
    for (const id of ids) expect(isDeepStrictEqual(stored.get(id)?.lines, lines), `the order ${id} is lost`)
    const shown = await customer.countOrders()
    expect(shown >= ids.length, `${customer.email} sees ${shown} of ${ids.length} orders`)
  }
  const left = (await shop.valuesOf<Product>('products/')).get('tea')?.stock
  expect(left === stock - stored.size, `${left} are left after ${stored.size} orders`)
  const confirmed = [...promised.keys()].reduce((sum, { orders }) => sum + orders.size, 0)
  return `${stored.size} of ${confirmed} orders, of which ${[...promised.values()].flat().length} were promised`
}
