/** The shop that a release ships as an example, in one project for each build. That of this build has taken the upgrade steps. */
import { randomBytes } from 'node:crypto'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Order, Product } from '../../../examples/shop/stock.ts'
import { connect, ownerOf } from '../../../src/index.ts'
import { TestProcess, expect, freePorts, sleep, until } from '../../e2e/harness/index.ts'
import type { Customer } from '../../e2e/shop/customer.ts'
import type { Instance } from '../../e2e/shop/deployment.ts'
import { linkPackages, run } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { copyUpgraded, stepsUpTo } from '../upgrade-steps.ts'

const teaInStock = 100_000
/** What customers have to order each time, for {@link ReleasedShop.checkOrders}. */
export const oneTea = [{ product: 'tea', quantity: 1 }]

/** The shop demands these two settings, and one process has neither. Both builds get this edit. */
const optionalSettings = [
  ["setting('DISCOVER')", "process.env['DISCOVER']"],
  ["setting('JOIN_SECRET').split(',')", "process.env['JOIN_SECRET']"],
]

const stockProgram = `
  const node = await (await import('nitrostate')).openNode({ dataDir: '../data' })
  await node.store.collection('products/').put('tea', { name: 'Tea', cents: 100, stock: ${teaInStock} })
  await node.close()`

export class ReleasedShop {
  readonly dataDir: string
  private readonly directory: string
  /** The project from which processes start. */
  private project = ''
  private readonly instances: Instance[] = []
  private readonly processes: TestProcess[] = []
  private readonly cookieSecret = randomBytes(32).toString('hex')

  private constructor(directory: string) {
    this.directory = directory
    this.dataDir = join(directory, 'data')
  }

  /** The shop starts on the release. */
  static async install(directory: string, { released, current }: Builds): Promise<ReleasedShop> {
    const shop = new ReleasedShop(directory)
    for (const build of [current, released]) {
      shop.use(build)
      makeProject(shop.project, released, build)
    }
    await run(process.execPath, ['--input-type=module', '--eval', stockProgram], shop.project)
    return shop
  }

  get serving(): Instance[] {
    return this.instances.filter(({ isServing }) => isServing)
  }

  /** Processes that start from now on get this build. */
  use({ version = 'current' }: Build): void {
    this.project = join(this.directory, version)
  }

  /** All processes have the same `DATA_DIR`, as on one machine. */
  async start(at: number, settings: Readonly<Record<string, string>>): Promise<void> {
    const [port] = await freePorts(1)
    const own = { DATA_DIR: this.dataDir, PORT: String(port), COOKIE_SECRET: this.cookieSecret }
    const child = new TestProcess(process.execPath, ['replica.ts'], {
      cwd: this.project,
      environment: { ...process.env, PROXIES: '1', PASSWORD_COST: '64', ...own, ...settings },
      logPath: join(this.directory, `${at}.log`),
    })
    this.processes.push(child)
    const isOver = async () => !child.running || (await fetch(`http://127.0.0.1:${port}/readyz`, { method: 'HEAD' })).ok
    await until(`process ${at} is ready`, isOver, { timeoutMs: 120_000, why: () => child.tail() })
    expect(child.running, () => `process ${at} has ended:\n${child.tail(30)}`)
    this.instances[at] = { process: child, port, isServing: true }
  }

  /** For `drainMs` before its signal, the process gets no new requests, as behind a load balancer. */
  async stop(at: number, drainMs = 0): Promise<void> {
    const instance = this.instances[at]
    instance.isServing = false
    await sleep(drainMs)
    instance.process.signal('SIGTERM')
    const { code } = await instance.process.end()
    expect(code === 0, () => `process ${at} has ended with ${code}:\n${instance.process.tail()}`)
  }

  /** Fails unless the replicas at these addresses have every confirmed order, and the stock fits their orders. */
  async checkOrders(endpoints: string[], customers: readonly Customer[]): Promise<string> {
    const owner = await ownerOf(join(this.dataDir, endpoints[0].split(':')[1]))
    await using client = await connect({ endpoints, owner })
    const stored = new Map<string, Order>()
    for await (const { id, value } of client.store.collection<Order>('orders/').list())
      stored.set(id.split('/')[1], value)
    const confirmed = customers.flatMap(({ orders }) => [...orders.keys()])
    for (const id of confirmed) expect(isDeepStrictEqual(stored.get(id)?.lines, oneTea), `the order ${id} is lost`)
    const left = (await client.store.collection<Product>('products/').get('tea'))?.value.stock
    expect(left === teaInStock - stored.size, `${left} are left after ${stored.size} orders`)
    return `${confirmed.length} orders`
  }

  expectNoErrors(except?: RegExp): void {
    const errors = this.processes
      .flatMap(({ err }) => err.match(/^(?:\{"level":[56]0|\w*Error\b).*/gm) ?? [])
      .filter((line) => except?.test(line) !== true)
    expect(errors.length === 0, `${errors.length} errors, the first:\n${errors.slice(0, 3).join('\n')}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map((child) => child.kill()))
  }
}

function makeProject(project: string, release: Build, build: Build): void {
  copyUpgraded(release.path, 'examples/shop', project, stepsUpTo(build.version))
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }\n')
  const settingsPath = join(project, 'settings.ts')
  let settings = readFileSync(settingsPath, 'utf8')
  for (const [demanded, optional] of optionalSettings) settings = settings.replace(demanded, optional)
  writeFileSync(settingsPath, settings)
  linkPackages(project, ['express', 'express-rate-limit', 'express-session', 'keyv', 'pino', 'tsx'])
  symlinkSync(build.path, join(project, 'node_modules/nitrostate'))
}
