/** The shared fixture of the dashboard tests: one browser, and clusters that start when a part first needs them. */
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'
import type { Browser } from 'playwright-core'
import { chosenParts, main } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { startSecure, startDev, startServers } from './sites.ts'
import type { Site } from './sites.ts'
import { Tab } from './tab.ts'

export type Part = (report: Report, fixture: Fixture) => Promise<void>

/** The browser resolves only localhost and 127.0.0.1, so its background requests reach no other host. */
export const browserFlags = [
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1',
  ...['--no-proxy-server', '--no-pings', '--disable-gpu', '--enable-precise-memory-info'],
]

export class Fixture {
  readonly directory: string
  /** Whether `--short` was given. */
  readonly isShort: boolean
  private readonly browser: Browser
  private readonly shared = new Map<string, Promise<Site>>()
  /** Resources to close when the current part ends. */
  private readonly ofPart: { close(): Promise<void> }[] = []

  constructor(browser: Browser, directory: string, isShort: boolean) {
    this.browser = browser
    this.directory = directory
    this.isShort = isShort
  }

  /** A `dev` cluster without authentication. Parts share it, so each must use its own names and leave it healthy. */
  dev(): Promise<Site> {
    return this.once('dev', startDev)
  }

  /**
   * One `server --services --tls on` with authentication enabled. Its client and commands run as root. Parts share it.
   */
  closed(): Promise<Site> {
    return this.once('closed', startSecure)
  }

  /** Three servers and a gateway for this part alone: `site.cluster.server('n2').kill()`, `site.commands.runner('m1')`. */
  async servers(name: string, gatewayArgs: readonly string[] = []): Promise<Site> {
    const site = await startServers(join(this.directory, name), gatewayArgs)
    this.ofPart.push(site)
    return site
  }

  /**
   * Opens `hash` (`#/data`) in a new browser context, which shares no login or storage. The tab is closed when the part
   * ends.
   */
  async open(site: Pick<Site, 'url'>, hash = ''): Promise<Tab> {
    const tab = await Tab.open(this.browser, site.url)
    this.ofPart.push(tab)
    await tab.page.goto(`${site.url}/${hash}`)
    return tab
  }

  async endPart(): Promise<void> {
    for (const one of this.ofPart.splice(0).toReversed()) await one.close()
  }

  async close(): Promise<void> {
    await this.endPart()
    await this.browser.close()
    await Promise.allSettled([...this.shared.values()].map(async (site) => (await site).close()))
  }

  private once(name: string, start: (directory: string) => Promise<Site>): Promise<Site> {
    const site = this.shared.get(name) ?? start(join(this.directory, name))
    this.shared.set(name, site)
    return site
  }
}

/**
 * Runs the parts selected on the command line. A part that throws counts as a failed check, and the next part still
 * runs.
 */
export async function runWithFixture(parts: Readonly<Record<string, Part>>): Promise<void> {
  const { chosen, isShort } = chosenParts('dashboard', parts)
  const executablePath = onPath('chromium')
  if (executablePath === undefined) {
    const isNeeded = (process.env['CI'] ?? '') !== ''
    process.stdout.write(
      `${isNeeded ? 'FAIL' : 'skipped'}: the dashboard is not tested, as chromium is not on the PATH\n`,
    )
    process.exit(isNeeded ? 1 : 0)
  }
  await main('dashboard', async ({ report, directory }) => {
    // Signals end the script, and Playwright kills the browser at its exit.
    const signals = { handleSIGINT: false, handleSIGTERM: false, handleSIGHUP: false }
    const fixture = new Fixture(
      await chromium.launch({ executablePath, args: browserFlags, ...signals }),
      directory,
      isShort,
    )
    try {
      for (const [name, part] of chosen) {
        await part(report, fixture).catch((error: unknown) =>
          report.check(`${name} runs to its end`, () => Promise.reject(error)),
        )
        await fixture.endPart()
      }
    } finally {
      await fixture.close()
    }
  })
}

export function onPath(name: string): string | undefined {
  const paths = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name))
  return paths.find((path) => {
    try {
      accessSync(path, constants.X_OK)
      return true
    } catch {
      return false
    }
  })
}
