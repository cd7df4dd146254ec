/** Tests that the dashboard copes with malformed data, crashing processes, and users who lose access during an edit. */
import { silentLogger } from '../../../base/index.ts'
import * as keys from '../../../src/platform/runner/codec.ts'
import { servicesPrefix } from '../../../src/platform/service/codec.ts'
import { createApp, service } from '../../../src/platform/service/index.ts'
import type { Schema } from '../../../src/platform/service/index.ts'
import { expect, freePorts, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Daemon } from '../run/daemon.ts'
import { button, hostileMarkup, openAs } from './actions.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

const names = ['n1', 'n2', 'n3']
/** The list of services. Before the search, the same names are those of namespaces. */
const listed = /Search[^]*junk5[^]*vast/
/** The browser's console messages when the gateway is down or refuses a request. */
const unreached = /^console: (?:WebSocket connection|Failed to load resource)/

export async function rough(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('junk and crashes')
  const site = await fixture.servers('rough')
  const [port] = await freePorts(1)
  const start = async (): Promise<Daemon> => {
    const line = `gateway http --listen 127.0.0.1:0 --dashboard-listen 127.0.0.1:${port} --exit-with-parent`
    const daemon = site.commands.start('rough', line)
    await daemon.wrote(/"msg":"listening"/)
    return daemon
  }
  const gateway = await start()
  const tab = await fixture.open({ url: `http://127.0.0.1:${port}` })
  await junk(report, site, tab)
  await schemas(report, site, tab)
  await crashes(report, site, tab, async () => {
    await gateway.kill()
    await tab.shows('What you see may be old')
    await start()
  })
}

export async function revoked(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('logins that are taken away')
  const site = await fixture.closed()
  const { auth, store, trust } = site.client
  const ways = {
    revoked: (user: string) => trust.revoke(user),
    deleted: (user: string) => auth.userDelete(user),
  }
  for (const [user, end] of Object.entries(ways)) {
    await report.check(`a user who is ${user} during an edit is told, and a reload does not let her in`, async () => {
      const { invite } = await trust.invite({ user, role: 'root' })
      await store.put('revoked/key', 'a secret')
      const tab = await openAs(fixture, site, invite, '#/data?key=revoked/key')
      await button(tab.page, 'Edit').click()
      await end(user)
      const tookMs = await tab.shows('Your login has ended')
      await tab.page.reload()
      await tab.page.getByRole('heading', { name: 'Log in' }).waitFor()
      tab.expectQuiet(unreached)
      return `${tookMs} ms`
    })
  }
  await report.check('a user who has logged in by her password is out once she is revoked', async () => {
    await auth.userAdd('with-password', { password: 'secret' })
    const tab = await fixture.open(site)
    await tab.page.getByLabel('User', { exact: true }).fill('with-password')
    await tab.page.locator('input[type=password]').fill('secret')
    await button(tab.page, 'Log in').click()
    await tab.shows('Log out')
    await trust.revoke('with-password')
    await tab.shows('Your login has ended')
  })
}

/** Visits a route, and fails if the page crashes there. */
async function visit(tab: Tab, hash: string, wanted: string | RegExp): Promise<void> {
  await tab.go(hash)
  await tab.page.evaluate('new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))')
  await tab.shows(wanted)
  expect(!(await tab.text()).includes('cannot be shown'), `${hash} cannot be shown`)
  tab.expectQuiet(unreached)
}

async function junk(report: Report, { client: { store } }: Site, tab: Tab): Promise<void> {
  const huge = Number.MAX_SAFE_INTEGER
  const wanted = {
    release: huge,
    instances: 5_000,
    running: true,
    single: false,
    on: { '': hostileMarkup },
    memoryMb: huge,
  }
  const told = { state: 'crashing', since: 1e308, release: 0, pid: 0, address: '', restarts: huge, adopted: false }
  const last = { code: null, signal: null, at: -1e308 }
  const release = {
    kind: 'app',
    source: { git: hostileMarkup, commit: '0'.repeat(40), path: '' },
    env: {},
    by: '',
    at: 1e308,
  }
  const values = ['', 'null', '[]', '{"release":{}}', Uint8Array.of(1, 255, 255), '['.repeat(100_000)]

  await report.check("junk in the product's own keys leaves all pages whole", async () => {
    for (const [at, value] of values.entries()) {
      const place = { namespace: 'default', name: `junk${at}`, instance: 1, host: `junk${at}` }
      const own = [keys.wantedKey, keys.progressKey, keys.reportKey, keys.placedKey].map((keyOf) => keyOf(place))
      const others = [keys.hostsPrefix, keys.drainedPrefix, keys.namespacesPrefix, servicesPrefix('default')]
      const all = [...own, keys.releaseKey(place, 1), ...others.map((prefix) => prefix + place.name)]
      await Promise.all(all.map((key) => store.put(key, value)))
    }
    for (const name of ['vast', '', '..', '%', 'a/b', '\u202e\n', '__proto__', 'x'.repeat(500)]) {
      const place = { namespace: 'default', name, instance: 1, host: name }
      await store.put(keys.wantedKey(place), JSON.stringify(wanted))
      await store.put(keys.releaseKey(place, 1), JSON.stringify(release))
      await store.put(keys.reportKey(place), JSON.stringify({ ...told, last, lines: ['y'.repeat(50_000)] }))
      await store.put(keys.hostsPrefix + name, JSON.stringify({ memoryMb: 0, labels: {}, node: '', address: '' }))
      await store.put(keys.namespacesPrefix + name, '')
    }
    await visit(tab, '#/services', listed)
    await store.delete(keys.wantedPrefix('default'))
    await tab.page.locator('main tbody a[href="#/services/"]').waitFor({ state: 'detached' })
    await tab.audit('junk services')
    await visit(tab, '#/overview', /Search[^]*vast/)
    await tab.audit('junk problems')
    await visit(tab, '#/services?tab=hosts', /Search[^]*__proto__/)
    for (const name of ['junk0', 'vast', '%25', '__proto__', 'a%2Fb']) {
      for (const part of ['instances', 'releases', 'log', 'try']) {
        await tab.go(`#/services/${name}?tab=${part}`)
        await tab.page.locator('main [aria-current]', { hasText: new RegExp(part, 'i') }).waitFor()
        await visit(tab, `#/services/${name}?tab=${part}`, /^(?![^]*Loading)/)
      }
    }
  })

  await report.check(
    'keys with empty parts, %, #, line breaks and marks of direction open by their links',
    async () => {
      for (const key of ['odd//', 'odd/%zz', 'odd/#?&=+', 'odd/a\nb', 'odd/\u202eb', 'odd/ ', 'odd/..', 'odd/\\x41']) {
        const value = `holds ${Buffer.from(key).toString('hex')}`
        await store.put(key, value)
        await visit(tab, `#/data?prefix=${key === 'odd//' ? key : 'odd/'}`, value)
        await tab.page.locator('main tbody a').click()
        await tab.page.getByRole('region', { name: 'Value' }).getByText(value).waitFor()
        await store.delete(key)
      }
    },
  )

  await report.check('a mangled address leads to some page', async () => {
    const odd = ['%', '%00', '%5Cx00', '%5Cxff', '__proto__', 'constructor', '%ED%A0%80', 'k'.repeat(20_000)]
    for (const one of odd) {
      const queries = ['key', 'prefix', 'doc', 'tab', 'user', 'role'].map((name) => `?${name}=${one}`)
      for (const hash of [
        one,
        `/services/${one}`,
        `/data/${one}`,
        `/access/${one}`,
        ...queries.map((q) => `/data${q}`),
      ])
        await visit(tab, `#${hash}`, /^(?![^]*Loading)/)
    }
    await visit(tab, '#/services', listed)
  })
}

async function schemas(report: Report, { client }: Site, tab: Tab): Promise<void> {
  const of = (properties: object): { input: Schema } => {
    const json = (): Record<string, unknown> => ({ type: 'object', properties })
    const jsonSchema = { input: json, output: json }
    const standard = { version: 1, vendor: 'hand', validate: (value: unknown) => ({ value }), jsonSchema } as const
    return { input: { '~standard': standard } }
  }
  const endpoints = {
    circle: of({ circle: { $ref: '#' }, other: { anyOf: [{ $ref: '#/properties/other' }] } }),
    mangled: of({ mangled: { $ref: '#/%' } }),
    typeless: of({ typeless: { type: { toString: 1 }, enum: 1, description: {}, default: { a: [] } }, '': true }),
  }
  await using app = createApp({ name: 'odd', cluster: client, logger: silentLogger, drainMs: 0 })
  const echo = (): object => ({ is: 'answered' })
  await app.handle(service('odd', endpoints), { circle: echo, mangled: echo, typeless: echo }).start()
  await report.check('schemas that are circular or mangled give forms that call', async () => {
    for (const name of Object.keys(endpoints)) {
      await visit(tab, '#/services', listed)
      await tab.go('#/services/odd?tab=try')
      await tab.page.getByRole('combobox', { name: 'Endpoint' }).selectOption(name)
      await tab.page.getByLabel(name).first().waitFor()
      await button(tab.page, 'Call').click()
      await tab.shows(new RegExp(`answered[^]*odd/${name}`))
    }
    tab.expectQuiet(unreached)
  })

  await report.check('a page that breaks says so, and the others go on', async () => {
    await visit(tab, '#/services', listed)
    await tab.page.route('**/v1/endpoints?*', (route) => route.fulfill({ json: { endpoints: [null] } }))
    await tab.go('#/services/odd?tab=try')
    await tab.shows('cannot be shown')
    await until('the console is told', () => tab.problems.splice(0).some((one) => one.startsWith('uncaught')))
    await visit(tab, '#/services', listed)
  })
}

async function crashes(report: Report, site: Site, tab: Tab, restartGateway: () => Promise<void>): Promise<void> {
  const { cluster, client } = site
  const { page } = tab
  const restartNodes = async (): Promise<void> => {
    await Promise.all(names.map((name) => cluster.server(name).kill()))
    await tab.shows('What you see may be old')
    await cluster.startWhole(names)
  }
  for (const [what, restart] of Object.entries({ 'the gateway': restartGateway, 'every node': restartNodes })) {
    await report.check(`an unsaved edit outlives a crash of ${what}, and the page follows keys again`, async () => {
      const key = `crash/${what}`
      await client.store.put(key, 'old')
      await visit(tab, `#/data?key=${key}`, key)
      await button(page, 'Edit').click()
      await page.getByRole('textbox', { name: 'Value' }).fill(what)
      await restart()
      await client.store.put('crash/news', `after ${what}`)
      await tab.shows(`after ${what}`, 60_000)
      await button(page, /^Save/).click()
      await until('it is saved', async () => (await client.store.get(key))?.text() === what)
      await tab.shows(/^(?![^]*What you see may be old)/)
      tab.expectQuiet(unreached)
    })
  }
}
