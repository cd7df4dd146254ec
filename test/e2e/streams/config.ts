/**
 * Tests that running apps follow configuration changes from etcdctl, a file and settings, and that secrets never reach
 * a disk in plain text.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { reactions } from '../../../bench/budgets/limits.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { Settings } from '../../../src/platform/service/index.ts'
import { Ctl } from '../etcd/ctl.ts'
import { expect, recordFigure, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { AppProcess } from '../service/app-process.ts'
import { withFixture } from '../service/fixture.ts'
import type { AppFixture } from '../service/fixture.ts'
import { SecureCluster, names } from '../trust/secure-cluster.ts'

const secret = 'correct-horse-battery-staple'
const open = 'everybody-may-read-this-motto'

/** The fields that an app prints. */
type Values = Readonly<Record<string, unknown>>

/** The test of secrets starts its own cluster, because the shared one has no certificate authority. */
export async function config(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('configurations')
  const operator = createApp({ name: 'shop', cluster: cluster.endpoints() })
  try {
    await withFixture(cluster, directory, 'config', (fixture) => changes(report, fixture, operator.settings()))
  } finally {
    await operator.close()
  }
  await report.check('with an authority, a service reads a secret that grep finds on no disk', () => sealed(directory))
}

/** Apps, and the values that all of them should have. */
class Shops {
  private readonly apps: readonly AppProcess[]
  private values: Values = { motto: 'none', url: 'none', poolSize: 1 }

  constructor(apps: readonly AppProcess[]) {
    this.apps = apps
  }

  /** Waits until all apps have the values, and returns the time at which the last one received them. */
  async have(changed: Values = {}): Promise<number> {
    const wanted = (this.values = { ...this.values, ...changed })
    const since = (app: AppProcess): number | undefined => {
      const { atMs, ...values } = JSON.parse(app.out.split('\n').at(-2) ?? '{}') as Values
      return isDeepStrictEqual(values, wanted) ? Number(atMs) : undefined
    }
    const what = `an app has ${JSON.stringify(wanted)}`
    const times = this.apps.map((app) => until(what, () => since(app), { everyMs: 10, why: () => app.told }))
    return Math.max(...(await Promise.all(times)))
  }

  /** Makes a change, and measures from its completion until all apps have it. */
  async follow(change: () => unknown, changed: Values): Promise<string> {
    await change()
    const doneMs = Date.now()
    const ms = Math.max(0, (await this.have(changed)) - doneMs)
    return recordFigure(reactions.settings, ms)
  }

  /** Makes an invalid change. Every app must report why it rejects it, and keep its values. */
  async refuse(change: () => unknown, reason: RegExp): Promise<void> {
    const before = this.apps.map(({ out }) => out)
    await change()
    for (const app of this.apps)
      await until(`an app logs ${reason}`, () => reason.test(app.err), { why: () => app.told })
    for (const [at, app] of this.apps.entries()) expect(app.out === before[at], `an app prints\n${app.told}`)
  }
}

async function changes(report: Report, fixture: AppFixture, settings: Settings): Promise<void> {
  const apps = [1, 2, 3].map(() => fixture.start('config-shop'))
  const shops = new Shops(apps)
  const ctl = new Ctl(fixture.endpoints)
  const path = join(fixture.directory, 'shop.json')
  const replace = (motto: string) => (): void => {
    writeFileSync(`${path}.new`, JSON.stringify({ motto }))
    renameSync(`${path}.new`, path)
  }
  await shops.have()
  await report.check('etcdctl put: three apps have the value', () =>
    shops.follow(() => ctl.ok('put config/shop/db/url x'), { url: 'x' }),
  )
  await report.check('a key that the schema refuses changes nothing, and a good one counts again', async () => {
    await shops.refuse(() => ctl.ok('put config/shop/db/poolSize 500'), /db\.poolSize.*key config\/shop\/db\/poolSize/)
    return shops.follow(() => ctl.ok('put config/shop/db/poolSize 5'), { poolSize: 5 })
  })
  await report.check('a file that appears, and one that replaces it', async () => {
    const first = await shops.follow(replace('first'), { motto: 'first' })
    return `${first}, ${await shops.follow(replace('second'), { motto: 'second' })}`
  })
  await report.check('a broken file leaves the last value, and a mended one counts again', async () => {
    await shops.refuse(() => writeFileSync(path, '{ "motto": "thi'), /shop\.json.*JSON/)
    return shops.follow(replace('third'), { motto: 'third' })
  })
  await report.check('settings, and a rollback', async () => {
    await shops.follow(() => settings.set('db.poolSize', 20), { poolSize: 20 })
    await shops.follow(() => settings.set('db', { url: 'wrong', poolSize: 30 }), { url: 'wrong', poolSize: 30 })
    return shops.follow(() => settings.rollback(1), { url: 'x', poolSize: 20 })
  })
  await report.check('apps that follow a configuration end at SIGTERM', async () => {
    await Promise.all(apps.map((app) => app.stop()))
  })
}

async function sealed(directory: string): Promise<string> {
  const place = join(directory, 'secrets')
  mkdirSync(place, { recursive: true })
  const closed = await SecureCluster.start({ directory: place })
  let shop: AppProcess | undefined
  try {
    const invite = await closed.owner.invite(`invite --service default/shop ${closed.asOwner}`)
    const texts = { 'config/shop/': 'default/config/' }
    shop = new AppProcess('config-shop', {
      directory: join(place, 'shop'),
      environment: { NITROSTATE_INVITE: invite },
      texts,
    })
    const shops = new Shops([shop])
    const operator = createApp({ name: 'shop', cluster: await closed.root() })
    await shops.have()
    await shops.follow(() => operator.settings().set('db.password', secret, { secret: true }), { password: secret })
    await shops.follow(() => operator.settings().set('motto', open), { motto: open })
    await Promise.all([operator.close(), shop.stop()])
    const directories = names.map((name) => closed.cluster.at(name).dataDir)
    // A member that has the later setting has the secret, too.
    await until('grep finds a setting that is no secret with each member', () =>
      directories.every((one) => grep(open, one) !== ''),
    )
    const found = grep(secret, place)
    expect(found === '', `grep finds the secret in\n${found}`)
    return 'it finds an open setting in all three data directories'
  } finally {
    await shop?.kill()
    await closed.cluster.close()
  }
}

/** The files below a directory that have a text. */
function grep(text: string, directory: string): string {
  const { status, stdout, stderr } = spawnSync('grep', ['-rlaF', '-D', 'skip', '-e', text, directory], {
    encoding: 'utf8',
  })
  expect(status === 0 || status === 1, `grep: ${stderr}`)
  return stdout
}
