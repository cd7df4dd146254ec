import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { sharedHandlers } from '../../src/next/handlers.ts'
import { RenderTimes } from '../../src/next/render-times.ts'
import { SharedCache } from '../../src/next/shared-cache.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { captureWarnings } from '../support/warnings.ts'

const hourMs = 3_600_000
const startMs = 1_800_000_000_000
const appPage = { kind: 'APP_PAGE' }
const onDemand = { 'x-prerender-revalidate': 'secret' }
const page = (html, tags = 'news') => ({ kind: 'APP_PAGE', html, headers: { 'x-next-cache-tags': tags } })
const untagged = (html) => ({ kind: 'PAGES', html })

/** Three replicas. `site` stands for the server of Next.js on one of them, and `request` for its handler of one request. */
async function begin() {
  const warnings = captureWarnings()
  const world = cluster(3, { seed: 5 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const answer = (promise) => world.answer<never>(promise)
  const { store } = world.node('n1')
  function site(name, { id = 'one', builtAtMs = startMs, aheadMs = 0, prerendered = {}, ...limits } = {}) {
    let readings = 0
    // Unlike virtual time, the real clock moves on between two readings.
    const nowMs = () => startMs + aheadMs + world.time.nowMs + readings++ / 1000
    const cache = new SharedCache(world.node(name).store, {
      maxBytes: 5_000_000,
      level: { consistency: 'leased' },
      nowMs,
      ...limits,
    })
    const build = { id, builtAtMs, notFound: new Set(['/draft']), revalidationSecret: 'secret' }
    const { pages, functions } = sharedHandlers(cache, build, (work) => work())
    const files = { get: async (key) => (key in prerendered ? { value: prerendered[key], lastModified: 1 } : null) }
    const request = (headers = {}) => pages({ serverDistDir: '', _requestHeaders: headers }, files)
    return {
      nowMs,
      request,
      functions,
      html: async (key) => (await answer(request().get(key, appPage)))?.value.html,
      revalidate: (tags, durations?) => answer(request().revalidateTag(tags, durations)),
      /** Looks for a page, and returns a function that ends its render. */
      async beginRender(key, headers?) {
        const handler = request(headers)
        await answer(handler.get(key, appPage))
        return (value) => answer(handler.set(key, value, { ...appPage, cacheControl: { revalidate: 60, expire: 600 } }))
      },
      async render(key, value, headers?) {
        await (
          await this.beginRender(key, headers)
        )(value)
      },
      async beginCall(key) {
        await answer(functions.get(key, []))
        const timestamp = nowMs()
        return async (text) => {
          await answer(functions.set(key, Promise.resolve(callEntry(text, timestamp))))
          await world.run(100)
        }
      },
      async result(key, softTags = []) {
        const entry = await answer(functions.get(key, softTags))
        return entry && new Response(entry.value).text()
      },
    }
  }
  const evictAll = () => answer(store.deleteRange({ prefix: 'next/entries/' }))
  return { world, answer, store, site, evictAll, warnings }
}

function callEntry(text, timestamp) {
  const value = ReadableStream.from([Buffer.from(text)])
  return { value, tags: ['news'], timestamp, stale: 30, revalidate: 60, expire: 600 }
}

test('a page reaches another replica with its buffers, maps and lifetime', async () => {
  const { site, answer } = await begin()
  const value = { ...page('text'), rscData: Buffer.of(0, 255), segmentData: new Map([['/a', Buffer.of(1)]]) }
  await site('n1').render('/', value)
  const entry = await answer(site('n2').request().get('/', appPage))
  expect(entry).toMatchObject({ value, cacheControl: { revalidate: 60, expire: 600 } })
  expect(Buffer.isBuffer(entry.value.rscData)).toBe(true)
})

test.each([
  ['leased', 'text'],
  ['linearizable', undefined],
])('with %s reads, a replica that cannot ask the leader for a moment finds %s', async (consistency, html) => {
  const { world, site } = await begin()
  const name = world.names.find((one) => one !== world.leader())
  const follower = site(name, { level: { consistency } })
  await follower.render('/', page('text'))
  await world.run(200)
  world.isolate(name, 'cut')
  expect(await follower.html('/')).toBe(html)
})

test.each([-hourMs, hourMs])(
  'a revalidation expires only older entries of its tag, by a clock %i ms ahead',
  async (aheadMs) => {
    const { site } = await begin()
    const [one, other] = [site('n1'), site('n2', { aheadMs })]
    await one.render('/news', page('old'))
    await one.render('/shop', page('shop', 'shop'))
    await (
      await one.beginCall('f')
    )('old')
    await other.revalidate('news')
    expect([await one.html('/news'), await one.result('f'), await one.html('/shop')]).toEqual([
      undefined,
      undefined,
      'shop',
    ])
    await one.render('/news', page('new'))
    expect(await other.html('/news')).toBe('new')
  },
)

test('the tag of a path expires the data and results that are read for that path', async () => {
  const { site, answer } = await begin()
  const [one, other] = [site('n1'), site('n2')]
  await answer(one.request().set('data', { kind: 'FETCH' }, { fetchCache: true, tags: [] }))
  await (
    await one.beginCall('f')
  )('result')
  await answer(other.functions.updateTags(['_N_T_/a']))
  const data = (path) => answer(one.request().get('data', { kind: 'FETCH', softTags: [path] }))
  expect([await data('_N_T_/a'), await one.result('f', ['_N_T_/a'])]).toEqual([null, undefined])
  expect([(await data('_N_T_/b')).value, await one.result('f', ['_N_T_/b'])]).toEqual([{ kind: 'FETCH' }, 'result'])
})

test('a replica reads its own revalidation, though Next.js has not waited for it', async () => {
  const one = (await begin()).site('n2')
  await one.render('/', page('old'))
  void one.request().revalidateTag('news')
  expect(await one.html('/')).toBeUndefined()
})

test('a render that began before a revalidation is not served, though its replica has read since', async () => {
  const { site } = await begin()
  const one = site('n1')
  const [endPage, endCall] = [await one.beginRender('/'), await one.beginCall('f')]
  await site('n2').revalidate('news')
  await one.html('/another')
  await endPage(page('old'))
  await endCall('old')
  expect([await one.html('/'), await one.result('f')]).toEqual([undefined, undefined])
})

test('a page that may have joined a call from before a revalidation is not served, but the next one is', async () => {
  const { site } = await begin()
  const one = site('n1')
  const endCall = await one.beginCall('f')
  await site('n2').revalidate('news')
  const endPage = await one.beginRender('/')
  await endCall('old')
  await endPage(page('old'))
  expect(await one.html('/')).toBeUndefined()
  await one.render('/', page('new'))
  expect(await one.html('/')).toBe('new')
})

test('with a profile, entries are stale until its time has passed, and an expired entry stays expired', async () => {
  const { site, answer, world } = await begin()
  const one = site('n1')
  await one.render('/expired', page('expired'))
  await one.revalidate('news', { expire: 0 })
  await one.render('/', page('old'))
  await (
    await one.beginCall('f')
  )('old')
  await site('n2').revalidate('news', { expire: 5 })
  const entry = await answer(one.request().get('/', appPage))
  expect(entry.lastModified + entry.cacheControl.revalidate * 1000).toBeLessThan(one.nowMs())
  expect(entry.cacheControl.expire).toBe(600)
  expect((await answer(one.functions.get('f', []))).revalidate).toBe(-1)
  expect(await one.html('/expired')).toBeUndefined()
  await world.run(5000)
  expect(await one.html('/')).toBeUndefined()
})

test('a prerendered page is served until it is revalidated or replaced, and eviction does not bring it back', async () => {
  const { site, evictAll } = await begin()
  const prerendered = { '/news': page('built'), '/timed': untagged('built'), '/about': untagged('built') }
  const [one, other] = [site('n1', { prerendered }), site('n2', { prerendered, aheadMs: -hourMs })]
  expect(await one.html('/news')).toBe('built')
  await other.revalidate('news')
  await other.render('/timed', untagged('new'))
  expect(await one.html('/timed')).toBe('new')
  await evictAll()
  expect([await one.html('/news'), await one.html('/timed'), await one.html('/about')]).toEqual([
    undefined,
    undefined,
    'built',
  ])
})

test('a build from long after a revalidation keeps its prerendered pages', async () => {
  const { site } = await begin()
  await site('n1').revalidate('news')
  const later = site('n2', { id: 'two', builtAtMs: startMs + 25 * hourMs, prerendered: { '/': page('built') } })
  expect(await later.html('/')).toBe('built')
})

test('the 404 of a build is served until it is replaced, and neither eviction nor a failed render brings it back', async () => {
  const { site, answer, evictAll } = await begin()
  const one = site('n1')
  const keyOf = (path) => `/route-cache/PAGES/0a1b/$${path}`
  const get = (path) => answer(one.request().get(keyOf(path), { kind: 'PAGES' }))
  expect([await get('/draft'), await get('/other')]).toEqual([{ value: null, lastModified: startMs }, null])
  await one.render(keyOf('/draft'), untagged('published'))
  await evictAll()
  const missed = await get('/draft')
  expect(missed.lastModified).toBe(-1)
  // When a render fails, Next.js stores the value that it has found.
  await one.render(keyOf('/draft'), missed.value)
  expect((await get('/draft')).lastModified).toBe(-1)
})

test('res.revalidate replaces a page in all builds, and an older render does not undo it', async () => {
  const { site } = await begin()
  const [one, two] = [site('n1'), site('n2', { id: 'two' })]
  await two.render('/', untagged('old'))
  const endOlder = await one.beginRender('/')
  await site('n3').render('/', untagged('new'), onDemand)
  expect([await one.html('/'), await two.html('/')]).toEqual(['new', undefined])
  await endOlder(untagged('old'))
  expect(await one.html('/')).toBeUndefined()
})

test('a request with a wrong secret in the header of res.revalidate revalidates nothing', async () => {
  const { site } = await begin()
  const [one, two] = [site('n1'), site('n2', { id: 'two' })]
  await two.render('/', page('two'))
  await one.render('/', page('one'), { 'x-prerender-revalidate': 'wrong' })
  expect([await one.html('/'), await two.html('/')]).toEqual(['one', 'two'])
})

test.each(['older', 'newer'])(
  'of two overlapping calls of res.revalidate the newer wins, if the %s ends first',
  async (first) => {
    const { site } = await begin()
    const [one, other] = [site('n1'), site('n2')]
    await one.render('/', untagged('before'))
    const endOlder = await one.beginRender('/', onDemand)
    const endNewer = await other.beginRender('/', onDemand)
    expect(await one.html('/')).toBe('before')
    const ends = [() => endOlder(untagged('old')), () => endNewer(untagged('new'))]
    for (const end of first === 'older' ? ends : ends.toReversed()) await end()
    expect(await one.html('/')).toBe(first === 'older' ? 'new' : undefined)
  },
)

test('res.revalidate reaches a page that it does not find, though Next.js then renders nothing', async () => {
  const { site, answer } = await begin()
  const [one, two] = [site('n1'), site('n2', { id: 'two' })]
  await two.render('/', untagged('old'))
  const endOlder = await one.beginRender('/')
  await answer(site('n3').request(onDemand).get('/', appPage))
  await endOlder(untagged('old'))
  expect([await one.html('/'), await two.html('/')]).toEqual([undefined, undefined])
})

test('two builds keep their own entries, and share their tags', async () => {
  const { site } = await begin()
  const [one, two] = [site('n1'), site('n2', { id: 'two' })]
  await one.render('/', page('one'))
  await (
    await one.beginCall('f')
  )('one')
  expect([await two.html('/'), await two.result('f')]).toEqual([undefined, undefined])
  await two.render('/', page('two'))
  expect(await one.html('/')).toBe('one')
  await two.revalidate('news')
  expect(await one.html('/')).toBeUndefined()
})

test('entries and tags stay within their bounds, and a forgotten tag brings no page back', async () => {
  const { site, store, answer, world } = await begin()
  const one = site('n1', { maxBytes: 20_000, revalidationsMax: 4, prerendered: { '/built': page('built') } })
  for (let at = 0; at < 20; at++) await one.render(`/${at}`, page(randomBytes(1500).toString('hex')))
  const { entries } = await answer(store.range({ prefix: 'next/entries/=' }))
  expect(entries.reduce((sum, { value }) => sum + value.length, 0)).toBeLessThanOrEqual(20_000)
  expect(await one.html('/19')).toBeDefined()
  await one.revalidate('news')
  for (let at = 0; at < 12; at++) await one.revalidate(`tag ${at}`)
  await one.render('/recent', page('recent'))
  await world.run(1000)
  const tags = (await answer(store.range({ prefix: 'next/tags/=' }))).entries.map((entry) => entry.keyText())
  expect(tags.length).toBeLessThanOrEqual(4)
  expect(tags.join()).not.toContain('news')
  expect([await one.html('/19'), await one.html('/built'), await one.html('/recent')]).toEqual([
    undefined,
    undefined,
    'recent',
  ])
})

test('an entry that is too large removes the one before it, with a warning, and compression counts', async () => {
  const { site, warnings } = await begin()
  const one = site('n1')
  await one.render('/', page('x'.repeat(3_000_000)))
  expect(await one.html('/')).toHaveLength(3_000_000)
  await one.render('/', page(randomBytes(2_000_000).toString('hex')))
  expect((await one.html('/'))?.length).toBeUndefined()
  expect(warnings().join()).toContain('raise the setting valueBytes')
})

test('a replica that is cut off misses at once, and writes its revalidation when it is back', async () => {
  const { site, world } = await begin()
  const [one, cutOff] = [site('n1'), site('n3', { prerendered: { '/built': page('built') } })]
  await one.render('/', page('old'))
  world.isolate('n3', 'blackhole')
  expect(await cutOff.html('/')).toBeUndefined()
  const beforeMs = world.time.nowMs
  expect(await cutOff.html('/built')).toBeUndefined()
  await cutOff.render('/', page('new'))
  expect(world.time.nowMs - beforeMs).toBeLessThan(10)
  await cutOff.revalidate('news')
  await world.run(30_000)
  expect(await one.html('/')).toBe('old')
  world.healAll()
  await world.run(15_000)
  expect(await one.html('/')).toBeUndefined()
  await cutOff.render('/', page('new'))
  expect(await one.html('/')).toBe('new')
})

test('a read of a function waits for its pending result, and a result that breaks off is not kept', async () => {
  const { site, answer } = await begin()
  const one = site('n1')
  void one.functions.set('f', Promise.resolve(callEntry('whole', one.nowMs())))
  expect(await one.result('f')).toBe('whole')
  const value = new ReadableStream({ pull: (controller) => controller.error(new Error('broken')) })
  await answer(one.functions.set('g', Promise.resolve({ ...callEntry('', one.nowMs()), value })))
  expect(await one.result('g')).toBeUndefined()
})

test('a result that is stamped with a future time is computed again', async () => {
  const { site } = await begin()
  await (
    await site('n1', { aheadMs: hourMs }).beginCall('f')
  )('early')
  expect(await site('n2').result('f')).toBeUndefined()
})

test('a full history of reads and calls never makes a render count as newer', () => {
  let nowMs = 0
  const times = new RenderTimes(() => nowMs, 4)
  for (nowMs = 1; nowMs <= 20; nowMs++) times.note(nowMs)
  for (let startMs = 1; startMs <= 20; startMs++) expect(times.revisionAt(startMs)).toBeLessThanOrEqual(startMs)
  times.endShared(0)
  for (nowMs = 22; nowMs < 40; nowMs++) times.endShared(nowMs)
  expect([times.revisionAt(20), times.revisionAt(40)]).toEqual([0, 20])
})
