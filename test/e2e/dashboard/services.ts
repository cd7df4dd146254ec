/**
 * Tests the dashboard's Services page: calling an endpoint, changing a service, and listing a namespace with many
 * services.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { bytesOf, namespacesPrefix, releaseKey, wantedKey } from '../../../src/platform/runner/codec.ts'
import { readService } from '../../../src/platform/runner/deploy/index.ts'
import { encodeEntry, servicePrefix } from '../../../src/platform/service/discovery/entry.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { helloworld, markup } from './programs.ts'
import { gatewayOn } from './sites.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

export async function services(report: Report, fixture: Fixture): Promise<void> {
  report.section('services')
  const site = await fixture.dev()
  await site.commands.ok(['run', site.commands.folder('helloworld', helloworld)])
  const tab = await fixture.open(site)
  await checkCalls(report, site, tab, fixture.isShort)
  await checkChanges(report, site, tab, fixture.isShort)
  if (!fixture.isShort) await readOnly(report, site, fixture)
  await many(report, site, tab, fixture.isShort)
}

const button = (tab: Tab, name: string): ReturnType<Tab['page']['locator']> =>
  tab.page.getByRole('button', { name, exact: true })

async function checkCalls(report: Report, site: Site, tab: Tab, isShort: boolean): Promise<void> {
  const { page } = tab
  const name = `Jane's $(echo no) ${markup}`
  await report.check('the key / finds a service by a part of its name', async () => {
    await tab.shows(/\d services?/)
    await page.keyboard.press('/')
    await page.keyboard.type('low')
    await page.getByRole('dialog').getByRole('link', { name: 'helloworld' }).waitFor()
    if (!isShort) await tab.audit('search', true)
    await page.keyboard.press('Enter')
    await tab.shows(/1 of 1 ready[^]*#1\s+ready[^]*\d MiB/)
    if (!isShort) await tab.audit('instances', true)
  })

  await report.check('the form calls helloworld, and shows the answer and a curl line that gets the same', async () => {
    await page.getByRole('link', { name: 'Try' }).click()
    await page.getByLabel('name', { exact: true }).fill(name)
    await page.getByRole('textbox', { name: 'times' }).fill('2')
    await button(tab, 'Call').click()
    const msg = `Hello ${name} ${name}`
    await tab.shows(`"msg": "${msg}"`)
    const line = await page.locator('.command code').innerText()
    const { stdout } = await promisify(execFile)('bash', ['-c', `${line} --silent --noproxy '*'`])
    expect(
      line.startsWith(`curl ${site.url}/call/helloworld/call `) && JSON.parse(stdout).msg === msg,
      `${line}\n${stdout}`,
    )
    await tab.audit('try', !isShort)
  })

  await report.check("a mistake is told: the form's own at once, the service's with its status", async () => {
    await page.getByRole('textbox', { name: 'times' }).fill('twice')
    await button(tab, 'Call').click()
    await tab.shows('times is no number')
    await button(tab, 'Edit as JSON').waitFor()
    await page.getByRole('textbox', { name: 'times' }).fill('')
    await page.getByLabel('name', { exact: true }).fill('')
    await button(tab, 'Call').click()
    await tab.shows(/400 after[^]*is empty/)
    tab.expectQuiet(/status of 400/)
  })

  await report.check(
    'the log has earlier lines and gets new ones, markup stays text, and calls are counted',
    async () => {
      await page.getByRole('link', { name: 'Log' }).click()
      await tab.shows(`greeted ${name}`)
      await until('calls are counted', async () => {
        await (await fetch(`${site.servicesUrl}/helloworld/call?name=Later`)).text()
        return /[1-9][\d.]* calls\/s · p99 ≤ [\d.,]+ ms[^]*greeted Later/.test(await tab.text())
      })
      expect((await page.locator('main img').count()) === 0, 'there is an image')
      await (isShort ? tab.expectQuiet() : tab.audit('log', true))
    },
  )
}

async function checkChanges(report: Report, site: Site, tab: Tab, isShort: boolean): Promise<void> {
  const { page } = tab
  const greets = (msg: string): Promise<unknown> =>
    until(msg, async () => (await (await fetch(`${site.servicesUrl}/helloworld/call?name=A`)).text()).includes(msg))
  /** Resolves with the command line that the dialog shows. */
  const act = async (name: string, fill?: () => Promise<void>): Promise<string> => {
    await button(tab, name).click()
    const dialog = page.getByRole('dialog')
    await fill?.()
    const line = await dialog.locator('.command code').innerText()
    await dialog.getByRole('button', { name }).click()
    await dialog.waitFor({ state: 'detached' })
    return line
  }
  if (!isShort) {
    await report.check('a service goes back to an earlier release, and is scaled', async () => {
      await site.commands.ok('service update helloworld --env GREETING=Hi')
      await greets('Hi A')
      await page.getByRole('link', { name: 'Releases' }).click()
      await tab.shows(/2 wanted[^]*GREETING/)
      const back = await act('Back to release 1', () => tab.audit('releases and a dialog', true))
      expect(back === 'nitrostate service update helloworld --to 1', back)
      await greets('Hello A')
      const scale = await act('Scale', () => page.getByRole('dialog').getByLabel('Instances').fill('2'))
      expect(scale === 'nitrostate service update helloworld --instances 2', scale)
      await tab.shows(/running\s+2 of 2 ready/)
      await tab.audit('releases', true)
    })
  }
  await report.check(
    'a service is stopped by a button, and started by the command line that another one shows',
    async () => {
      await act('Stop')
      await tab.shows(/stopped\s+0 of 0 ready/)
      expect(site.commands.processes('helloworld').length === 0, 'a process is still there')
      await button(tab, 'Start').click()
      await site.commands.ok(
        (await page.getByRole('dialog').locator('.command code').innerText()).replace('nitrostate ', ''),
      )
      await tab.shows(/running\s+(\d) of \1 ready/)
    },
  )
  if (isShort) return
  await report.check('a host is drained and resumed', async () => {
    await tab.go('#/services?tab=hosts')
    await act('Drain')
    await tab.shows('drained')
    await act('Resume')
    await tab.shows(/\sready\s/)
    await tab.audit('hosts', true)
    await greets('Hello A')
  })
}

async function readOnly(report: Report, site: Site, fixture: Fixture): Promise<void> {
  await report.check('a read-only dashboard says so, has no actions, and offers only endpoints that read', async () => {
    const tab = await fixture.open(
      await gatewayOn(site.commands, ['--dashboard-read-only']),
      '#/services/helloworld?tab=try',
    )
    await tab.shows(/Read-only[^]*Greets somebody/)
    const offered = await tab.page.locator('main').locator('button, option').allInnerTexts()
    expect(offered.join() === 'call,Call,Edit as JSON', offered.join())
    await tab.audit('read-only', true)
  })
}

async function many(report: Report, { client: { store } }: Site, tab: Tab, isShort: boolean): Promise<void> {
  const { page } = tab
  const count = isShort ? 250 : 1_000
  const namespace = 'crowd'
  const names = Array.from({ length: count - 1 }, (_, i) => `service-${String(i).padStart(3, '0')}`)
  const wanted = bytesOf({ release: 1, instances: 1, running: false, single: false, on: {}, memoryMb: 0 })
  const release = bytesOf({ kind: 'app', source: { npm: markup, integrity: 'sha512-x' }, env: {}, by: markup, at: 1 })
  const stranger = { service: markup, id: markup, address: '127.0.0.1:1', user: markup, version: markup, metadata: {} }
  await store.put(namespacesPrefix + namespace, '')
  await store.put(servicePrefix(namespace, markup) + markup, encodeEntry(stranger))
  await Promise.all(names.map((name) => store.put(releaseKey({ namespace, name }, 1), release)))
  await Promise.all(names.map((name) => store.put(wantedKey({ namespace, name }), wanted)))

  await report.check(
    `another namespace shows its ${count} services, 200 at a time, and a filter finds the last`,
    async () => {
      await tab.go('#/services')
      await page.getByLabel('Namespace').selectOption(namespace)
      const listedMs = await tab.shows(`200 of ${count.toLocaleString('en-US')}`)
      expect((await page.locator('tbody tr').count()) === 200, 'there are not 200 rows')
      if (!isShort) await tab.audit('many services')
      await page.getByLabel('Filter by name or state').fill(names.at(-1) ?? '')
      const foundMs = await tab.shows(new RegExp(`1 service\\s[^]*${names.at(-1)}`))
      return `listed after ${listedMs} ms, found after ${foundMs} ms`
    },
  )

  await report.check('markup as the name of a service, an instance, a user or a source stays text', async () => {
    await page.getByLabel('Filter by name or state').fill('img')
    await page.getByRole('link', { name: markup }).click()
    await page.getByRole('heading', { name: markup }).waitFor()
    await page.getByRole('cell', { name: '127.0.0.1:1' }).waitFor()
    expect((await page.locator('main img').count()) === 0, 'there is an image')
    await tab.go(`#/services/${names[0]}?namespace=${namespace}&tab=releases`)
    await tab.shows(`by ${markup}`)
    expect((await page.locator('main img').count()) === 0, 'there is an image')
    tab.expectQuiet()
  })

  if (!isShort) {
    await report.check(
      'while services change without a pause, the list is painted four times a second at most',
      async () => {
        await tab.go(`#/services?namespace=${namespace}`)
        await tab.shows('200 of')
        const place = { namespace, name: names[0] ?? '' }
        const cell = `document.querySelector('tbody tr:nth-child(2) td:nth-child(4)')`
        await page.evaluate(`globalThis.paints = []
        new MutationObserver(() => paints.push(performance.now())).observe(${cell}, { subtree: true, characterData: true })`)
        const { wanted: before } = await readService(store, place)
        expect(before !== undefined, 'nothing is wanted')
        let writes = 0
        await until(
          'eight paints',
          async () => {
            for (let i = 0; i < 20; i++)
              await store.put(wantedKey(place), bytesOf({ ...before, release: ++writes + 1 }))
            return (await page.evaluate<number>('paints.length')) >= 8
          },
          { everyMs: 1 },
        )
        const paints = await page.evaluate<number[]>('paints')
        const apartMs = ((paints.at(-1) ?? 0) - (paints[0] ?? 0)) / (paints.length - 1)
        expect(apartMs > 225, `${apartMs} ms apart`)
        return `${writes} changes, ${paints.length} paints, ${Math.round(apartMs)} ms apart`
      },
    )
  }
  await store.deleteRange({ prefix: `\0n${namespace}/` })
  await store.delete(namespacesPrefix + namespace)
}
