/**
 * Checks that a web page of this build opens the documents that a page of a release stored in IndexedDB. Both use the
 * same browser profile and origin.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import { basename, join } from 'node:path'
import { build as bundle } from 'esbuild'
import { chromium } from 'playwright-core'
import type { BrowserContext } from 'playwright-core'
import { Cluster, freePorts } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { browserFlags } from '../../e2e/pages/browser.ts'
import type { Build, Builds } from '../builds.ts'
import { compareReadings, compile, scriptOf } from '../frozen.ts'

/** Settings that stay the same between visits. */
interface Site {
  readonly executablePath: string
  readonly pagePort: number
  readonly serverPort: number
}

/** Calls a step of `page.ts`. */
type Step = (name: string) => Promise<unknown>

const html = '<!doctype html><meta charset="utf-8"><script type="module" src="/page.js"></script>'

export async function browser(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('documents in IndexedDB')
  const executablePath = spawnSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' }).stdout.trim()
  if (executablePath === '') {
    return report.note("left out: there is no chromium on PATH; install Debian's package chromium to run it")
  }
  await compile(builds)
  const [pagePort = 0, serverPort = 0] = await freePorts(2)
  const site = { executablePath, pagePort, serverPort }
  await report.check('they open offline, and their unsent changes reach the cluster once', async () => {
    const written = join(directory, 'written')
    await visit(site, builds.released, written, async (step, cluster) => {
      await cluster.startWhole(['n1'])
      await step('writeOnline')
      await cluster.server('n1').stop()
      await step('writeOffline')
    })
    return compareReadings(builds, 'engine/device', written, (build, copy) =>
      visit(site, build, copy, async (step, cluster) => {
        await step('readOffline')
        await cluster.startWhole(['n1'])
        await step('readOnline')
      }),
    )
  })
}

/** Opens the page of a build, with the browser's profile and the server's data in `directory`. Resolves with what it printed. */
async function visit(
  { executablePath, pagePort, serverPort }: Site,
  build: Build,
  directory: string,
  work: (step: Step, cluster: Cluster) => Promise<void>,
): Promise<string> {
  const origin = `http://127.0.0.1:${pagePort}`
  const args = ['--allow-origin', origin]
  const cluster = await Cluster.make({ directory, founders: ['n1'], ports: [serverPort], args })
  cluster.main = build.main
  const server = await servePage(build, pagePort)
  let context: BrowserContext | undefined
  try {
    context = await chromium.launchPersistentContext(join(directory, 'profile'), {
      executablePath,
      args: [...browserFlags],
      handleSIGINT: false,
      handleSIGTERM: false,
      handleSIGHUP: false,
    })
    const page = await context.newPage()
    const lines: string[] = []
    page.on('console', (line) => void (line.type() === 'log' && lines.push(line.text())))
    await page.goto(origin)
    await work((name) => page.evaluate(`steps.${name}(${JSON.stringify(cluster.endpoints())})`), cluster)
    return lines.join('\n')
  } finally {
    await Promise.all([context?.close(), cluster.close()])
    await once(server.close(), 'close')
  }
}

/** Bundles the page with the package of a build, as its users do, and serves it. */
async function servePage(build: Build, port: number): Promise<Server> {
  const { outputFiles } = await bundle({
    entryPoints: [scriptOf(build, 'engine/page')],
    bundle: true,
    splitting: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    outdir: 'site',
  })
  const scripts = new Map(outputFiles.map(({ path, text }) => [`/${basename(path)}`, text]))
  const server = createServer(({ url = '' }, response) => {
    const script = scripts.get(url)
    const type = script === undefined ? 'text/html' : 'text/javascript'
    // The profile must not keep the scripts of the release for the visit of this build.
    response.writeHead(200, { 'content-type': type, 'cache-control': 'no-store', connection: 'close' })
    response.end(script ?? html)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}
