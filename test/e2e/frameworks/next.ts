/** The recipe for Next.js with its standalone output, and the promises of its cache. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, freePorts, until, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { nextCommand, nextProject } from '../toolchains/frameworks.ts'
import type { Folder, Workspace } from '../toolchains/workspace.ts'
import { Fleet, checkRecipe } from './fleet.ts'
import { cacheApp } from './next-app.ts'

const all = [0, 1, 2]
const timeoutMs = 120_000

async function standaloneProject(workspace: Workspace, name: string): Promise<Folder> {
  const project = await nextProject(workspace, name)
  const variables = { NEXT_MANUAL_SIG_HANDLE: 'true', HOSTNAME: '127.0.0.1', DATA_DIR: join(project.path, 'data') }
  Object.assign(project.env, variables)
  return project
}

export async function next(report: Report, workspace: Workspace): Promise<void> {
  const project = await standaloneProject(workspace, 'next')
  project.write('app/edge/route.js', `export const runtime = 'edge'\nexport const POST = () => new Response('edge')`)
  const start = 'node .next/standalone/server.js'
  await checkRecipe(report, { project, build: `${nextCommand} build`, start }, async (fleet) => {
    await report.check('a route of the edge runtime works beside the node', async () => {
      const answer = await (await fetch(`${fleet.url(0)}/edge`, { method: 'POST' })).text()
      expect(answer === 'edge', () => fleet.output(0))
    })
  })
  const expectRefusal = async (prefix: string, advice: string): Promise<void> => {
    const [port] = await freePorts(1)
    const server = project.start(`PORT=${port} exec env ${prefix} ${start}`)
    const code = await within(20_000, 'the server ends', server.ended).catch(() => 'nothing')
    server.kill()
    expect(code === 1 && server.output().includes(advice), () => `it ended with ${code}:\n${server.output()}`)
  }
  await report.check('the server refuses to start with its data in .next', () =>
    expectRefusal('-u DATA_DIR', 'which the next build empties'),
  )
  await report.check('the server refuses to start while Next.js handles the signals', async () => {
    await expectRefusal('-u NEXT_MANUAL_SIG_HANDLE', 'NEXT_MANUAL_SIG_HANDLE=true')
    project.write('.next/standalone/.env', 'NEXT_MANUAL_SIG_HANDLE=true')
    await expectRefusal('-u NEXT_MANUAL_SIG_HANDLE', 'not in a .env file')
  })
}

/** Three replicas of the application of `next-app.ts`. Its builds lie outside the project, so that they can reach no other package. */
class Site {
  readonly project: Folder
  readonly fleet: Fleet

  constructor(project: Folder, fleet: Fleet) {
    this.project = project
    this.fleet = fleet
  }

  /** Replicas that start from now on run this build. */
  async build(edition: string): Promise<void> {
    this.project.write('edition.js', `export const edition = '${edition}'`)
    const publish = `mv .next/standalone ../site-${edition} && ln -sfn site-${edition} ../site`
    await this.project.run(`${nextCommand} build && ${publish}`)
  }

  async body(index: number, path: string, options?: RequestInit): Promise<string> {
    const response = await fetch(this.fleet.url(index) + path, options)
    const body = await response.text()
    expect(response.ok, () => `${path} answers ${response.status}:\n${this.fleet.output(index)}`)
    return body
  }

  async get(index: number, path: string): Promise<string> {
    const body = await this.body(index, path)
    return /\[(\w+ \w+ [\w.-]+)]/.exec(body)?.[1] ?? body
  }

  /** A route answers before its revalidation is written, but a read of the same replica waits for it. */
  async act(index: number, body: string): Promise<void> {
    await this.body(index, '/act', { method: 'POST', body })
    await this.body(index, '/component')
  }

  async expectText(index: number, path: string, wanted: string): Promise<string> {
    const text = await this.get(index, path)
    expect(text.startsWith(wanted), () => `${path} of replica ${index} shows ${text}, and not ${wanted}`)
    return text
  }

  /** Each replica must show this text at once, and soon the same render of it. */
  async expectEverywhere(path: string, wanted: string): Promise<void> {
    const isShared = async (): Promise<boolean> => {
      const texts = new Set<string>()
      for (const index of all) texts.add(await this.expectText(index, path, wanted))
      return texts.size === 1
    }
    await isShared()
    await until(`the replicas share ${path}`, isShared)
  }
}

const taggedPaths = ['/page', '/item/listed', '/function', '/data']

const cacheChecks: Record<string, (site: Site) => Promise<void>> = {
  'prerendered pages are served, and replicas share what one has computed': async (site) => {
    site.project.write('database', 'started')
    for (const path of ['/page', '/pages-router']) await site.expectEverywhere(path, 'one built')
    for (const path of ['/function', '/data']) await site.expectEverywhere(path, 'one started')
  },
  'revalidateTag shows on every replica': async (site) => {
    site.project.write('database', 'tagged')
    await site.act(2, 'expire')
    for (const path of taggedPaths) await site.expectEverywhere(path, 'one tagged')
  },
  'revalidatePath shows on every replica, and leaves other paths alone': async (site) => {
    site.project.write('database', 'path')
    await site.act(1, 'path')
    await site.expectEverywhere('/page', 'one path')
    await site.expectEverywhere('/data', 'one tagged')
  },
  'with a profile, another replica serves the old entry once more, and replaces it': async (site) => {
    for (const path of taggedPaths) {
      site.project.write('database', 'old')
      await site.act(2, 'expire')
      await site.expectEverywhere(path, 'one old')
      site.project.write('database', 'new')
      await site.act(2, 'stale')
      await site.expectText(0, path, 'one old')
      await until(`${path} is replaced`, async () => (await site.get(1, path)).startsWith('one new'))
    }
  },
  'res.revalidate of the Pages Router shows on every replica': async (site) => {
    site.project.write('database', 'demanded')
    await site.body(1, '/api/refresh')
    site.project.write('database', 'unseen')
    await site.expectEverywhere('/pages-router', 'one demanded')
  },
  'eviction brings back no prerendered page': async (site) => {
    site.project.write('database', 'evicted')
    await site.act(0, 'evict')
    for (const path of ['/page', '/pages-router', '/unpublished']) await site.expectEverywhere(path, 'one evicted')
  },
  'a render that began before a revalidation is not served after it': async (site) => {
    const file = (ending: string): string => join(site.project.path, `database.${ending}`)
    for (const path of taggedPaths) {
      site.project.write('database', 'early')
      await site.act(1, 'expire')
      rmSync(file('held'), { force: true })
      site.project.write('database.hold', '')
      const slow = site.get(0, path)
      await until('the render has read the database', () => existsSync(file('held')))
      site.project.write('database', 'late')
      await site.act(1, 'expire')
      rmSync(file('hold'))
      await slow
      await site.expectEverywhere(path, 'one late')
    }
  },
  'an entry that is too large is computed for each request': async (site) => {
    expect((await site.body(0, '/large')) !== (await site.body(0, '/large')), 'it was kept')
    await until('the replica warns', () => site.fleet.output(0).includes('raise the setting valueBytes'))
  },
  'after() finishes at SIGTERM, and a server component reads what it wrote': async (site) => {
    await site.build('two')
    await site.act(0, 'later')
    await site.fleet.stop(0)
    await site.expectText(1, '/component', 'after has finished')
  },
  'two builds keep their own pages, and share their tags': async (site) => {
    await site.fleet.start(0)
    for (const text of ['first', 'second']) {
      site.project.write('database', text)
      await site.act(text === 'first' ? 0 : 1, 'expire')
      for (const path of taggedPaths)
        for (const index of [1, 0, 2]) await site.expectText(index, path, `${index === 0 ? 'two' : 'one'} ${text}`)
    }
  },
  'without a majority pages are rendered, and a revalidation is written afterwards': async (site) => {
    for (const index of [1, 2]) await site.fleet.stop(index)
    site.project.write('database', 'outage')
    // For a moment the cached page is still right, since nothing can be revalidated while this replica has its lease.
    await until('the read lease has ended', async () => (await site.get(0, '/page')).startsWith('two outage'))
    for (const path of taggedPaths) await site.expectText(0, path, 'two outage')
    await site.act(0, 'expire')
    await Promise.all([1, 2].map((index) => site.fleet.start(index)))
    const isWritten = async (): Promise<boolean> => (await site.get(1, '/page')).startsWith('two outage')
    await until('the revalidation is written', isWritten, { timeoutMs })
  },
}

export async function nextCache(report: Report, workspace: Workspace): Promise<void> {
  const project = await standaloneProject(workspace, 'next-cache')
  for (const [name, text] of Object.entries(cacheApp)) project.write(name, text)
  project.write('database', 'built')
  project.env['DATABASE'] = join(project.path, 'database')
  const fleet = await Fleet.of({ project, start: 'node ../site/server.js' })
  const site = new Site(project, fleet)
  try {
    const hasStarted = await report.check('the build needs no node, and its output runs by itself', async () => {
      await site.build('one')
      expect(!existsSync(join(project.path, 'data')), 'the build has opened a node')
      await Promise.all(all.map((index) => fleet.start(index)))
    })
    if (hasStarted) for (const [name, check] of Object.entries(cacheChecks)) await report.check(name, () => check(site))
  } finally {
    await fleet.kill()
  }
  await report.check('next dev caches and revalidates by itself', () => checkDevelopment(project))
}

async function checkDevelopment(project: Folder): Promise<void> {
  const start = `env -u DISCOVER -u JOIN_SECRET -u NEXT_MANUAL_SIG_HANDLE DATA_DIR=dev ${nextCommand} dev -H 127.0.0.1`
  const site = new Site(project, await Fleet.of({ project, start }))
  try {
    project.write('database', 'first')
    await site.fleet.start(0)
    await site.expectText(0, '/item/listed', 'two first')
    const text = await site.expectText(0, '/data', 'two first')
    project.write('database', 'second')
    await site.expectText(0, '/data', text)
    await site.act(0, 'expire')
    for (const path of ['/item/listed', '/data']) await site.expectText(0, path, 'two second')
  } finally {
    await site.fleet.kill()
  }
}
