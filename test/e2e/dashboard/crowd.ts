/** Tests all four dashboard pages with 1,000 services and 100,000 keys, and the Data page under a flood of writes. */
import { memory, reactions } from '../../../bench/budgets/limits.ts'
import type { Store } from '../../../src/api/index.ts'
import { put } from '../../../src/client/index.ts'
import { bytesOf, namespacesPrefix, releaseKey, wantedKey } from '../../../src/platform/runner/codec.ts'
import { expect, recordFigure } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { link, tabTo } from './actions.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

const namespace = 'many'
const padded = (count: number): string => String(count).padStart(5, '0')
const written = (count: number): string => count.toLocaleString('en-US')

async function putAll(
  store: Store,
  count: number,
  one: (at: number) => readonly [string, string | Uint8Array],
): Promise<void> {
  for (let from = 0; from < count; from += 1000) {
    const batches = Array.from(
      { length: Math.ceil(Math.min(1000, count - from) / 100) },
      (_, batch) => from + batch * 100,
    )
    const puts = (first: number): ReturnType<typeof put>[] =>
      Array.from({ length: Math.min(100, count - first) }, (_, at) => put(...one(first + at)))
    await Promise.all(
      batches.map((first) =>
        store
          .txn()
          .then(...puts(first))
          .commit(),
      ),
    )
  }
}

/** Half of the keys are in one folder, the others in 250. The services are stopped; each has a user, as invited ones do. */
async function fill({ client: { store, auth } }: Site, keys: number, services: number): Promise<void> {
  await putAll(store, keys / 2, (at) => [
    `orders/${padded(at)}`,
    `{"order":${at},"note":"${'a-word-without-end'.repeat(5)}"}`,
  ])
  await putAll(store, keys / 2, (at) => [`people/${'long'.repeat(20)}-${padded(at % 250)}/${at}`, String(at)])
  const place = (at: number): { namespace: string; name: string } => ({ namespace, name: `service-${padded(at)}` })
  const release = bytesOf({ kind: 'app', source: { npm: 'a@1.0.0', integrity: 'sha512-x' }, env: {}, by: 'ada', at: 1 })
  const wanted = bytesOf({ release: 1, instances: 1, running: false, single: false, on: {}, memoryMb: 0 })
  await store.put(namespacesPrefix + namespace, '')
  await putAll(store, services, (at) => [releaseKey(place(at), 1), release])
  await putAll(store, services, (at) => [wantedKey(place(at)), wanted])
  await Promise.all(
    Array.from({ length: services }, (_, at) => auth.userAdd(`${namespace}/${place(at).name}`, { noPassword: true })),
  )
}

/** The memory that the page's scripts use, including buffers. */
async function heapMb({ page }: Tab): Promise<number> {
  const session = await page.context().newCDPSession(page)
  await session.send('HeapProfiler.collectGarbage')
  const { usedSize, backingStorageSize } = await session.send('Runtime.getHeapUsage')
  await session.detach()
  return Math.round((usedSize + backingStorageSize) / 1e6)
}

export async function crowd(report: Report, fixture: Fixture): Promise<void> {
  const [keys, services] = fixture.isShort ? [5_000, 30] : [100_000, 1_000]
  report.section(`${written(services)} services and ${written(keys)} keys`)
  const site = await fixture.dev()
  await fill(site, keys, services)
  const tab = await fixture.open(site, '#/data')
  const { page } = tab

  if (!fixture.isShort) await folders(report, tab, keys)
  if (!fixture.isShort) await flood(report, site, tab)
  await page.getByLabel('Namespace').selectOption(namespace)

  const pages = {
    Overview: `${written(services)} services`,
    Data: 'keys in all',
    Services: 'service-00029',
    Access: `${namespace}/service-00000`,
  }
  for (const [name, wanted] of Object.entries(pages)) {
    await report.check(
      `${name}, reached by keyboard: no console error, no violation, no sideways scrolling at 360 px, light and dark`,
      async () => {
        await page.locator('.brand').focus()
        await tabTo(tab, page.locator(`header nav a[href^="#/${name.toLowerCase()}"]`))
        await tab.shows(wanted)
        await tab.audit(name, !fixture.isShort)
        if (name !== 'Data' || fixture.isShort) return
        for (const [folder, last] of Object.entries({ orders: '{"order":199,', people: '00199/' })) {
          await tab.go(`#/data?namespace=${namespace}&prefix=${folder}/`)
          await tab.shows(last)
          await tab.audit(folder)
        }
      },
    )
  }
}

async function folders(report: Report, tab: Tab, keys: number): Promise<void> {
  const { page } = tab
  await report.check('folders open with 200 rows and the number of their keys, page by page', async () => {
    await tab.shows(new RegExp(`orders/\\s+${written(keys / 2)} keys\\s+people/\\s+${written(keys / 2)} keys`))
    await link(tab, 'people/').click()
    const foldersMs = await tab.shows(new RegExp(`00199/\\s+${keys / 500} keys`))
    await tab.go('#/data?prefix=orders/')
    const keysMs = await tab.shows('{"order":199,')
    expect((await page.locator('tbody tr').count()) === 200, 'there are not 200 rows')
    await page.getByText('Next 200').click()
    await tab.shows(/Revision\s+00200\s[^]*00399\s/)
    return `200 folders after ${foldersMs} ms, 200 keys with values after ${keysMs} ms`
  })
}

async function flood(report: Report, { client: { store } }: Site, tab: Tab): Promise<void> {
  await report.check('after a flood of writes the page shows the last one', async () => {
    await tab.go('#/data?prefix=orders/&key=orders/00000')
    await tab.shows('nitrostate get')
    const before = await heapMb(tab)
    const value = 'x'.repeat(2000)
    let most = before
    const rounds = 20
    for (let round = 1; round <= rounds; round++) {
      await putAll(store, 2000, (at) => [`orders/${padded(at % 400)}`, `${round} ${value}`])
      if (round % 4 === 0) most = Math.max(most, await heapMb(tab))
    }
    await store.put('orders/00199', 'the last word')
    const tookMs = await tab.shows('the last word')
    await store.put('orders/00199', '{"order":199,')
    return `${written(rounds * 2000)} writes of 2 kB; ${before} MB before, ${recordFigure(memory.floodedPage, most)} at most; the last one after ${recordFigure(reactions.shownFlood, tookMs)}`
  })
}
