/**
 * Drives a browser tab for the dashboard tests, collects its errors, and audits its accessibility and layout.
 *
 * Code for the page is passed as text, because the tests are compiled without DOM types. `page.waitForFunction`
 * violates the page's content security policy, so wait for a locator or use `until`.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import axe from 'axe-core'
import type { Browser, Page } from 'playwright-core'
import { expect, until } from '../harness/index.ts'

const wide = { width: 1280, height: 800 }
const narrow = { width: 360, height: 740 }

const reportViolations = `addEventListener('securitypolicyviolation', (event) =>
  console.error('policy violation: ' + event.violatedDirective + ' ' + event.blockedURI))`

const violations = `axe.run({ preload: false, resultTypes: ['violations'], rules: { 'target-size': { enabled: true } } })
  .then(({ violations }) => violations.map(({ id, nodes }) =>
    'axe ' + id + ', ' + nodes.length + ' times: ' + nodes[0].html.slice(0, 160) + ' ' + nodes[0].failureSummary))`

/** A script that names the element that overflows furthest, if the page is wider than its window. */
const findOverflow = `(() => {
  const { scrollWidth, clientWidth } = document.documentElement
  if (scrollWidth <= clientWidth) return []
  const right = (one) => one.getBoundingClientRect().right
  const widest = [...document.body.querySelectorAll('*')].reduce((a, b) => (right(b) >= right(a) ? b : a), document.body)
  return ['scrolls sideways by ' + (scrollWidth - clientWidth) + ' px: ' + widest.outerHTML.slice(0, 160)]
})()`

export class Tab {
  readonly page: Page
  /**
   * Console errors, uncaught errors, violations of the content security policy, dialogs, and requests that do not go to
   * the dashboard.
   */
  readonly problems: string[] = []

  static async open(browser: Browser, url: string): Promise<Tab> {
    // The certificates of the tests are self-signed.
    const ignoreHTTPSErrors = url.startsWith('https:')
    const context = await browser.newContext({
      viewport: wide,
      reducedMotion: 'reduce',
      locale: 'en-GB',
      ignoreHTTPSErrors,
    })
    context.setDefaultTimeout(60_000)
    await context.addInitScript(reportViolations)
    return new Tab(await context.newPage(), new URL(url).host)
  }

  private constructor(page: Page, host: string) {
    this.page = page
    const asked = (url: string): void => {
      if (/^(?:http|ws)/.test(url) && new URL(url).host !== host) this.problems.push(`request to ${url}`)
    }
    page.on('request', (request) => asked(request.url()))
    page.on('websocket', (socket) => asked(socket.url()))
    page.on('pageerror', (error) => this.problems.push(`uncaught: ${error.stack ?? error.message}`))
    page.on('console', (message) => {
      if (message.type() === 'error') this.problems.push(`console: ${message.text()}`)
    })
    page.on('dialog', (dialog) => {
      // A prompt about unsaved changes is expected.
      if (dialog.type() !== 'beforeunload') this.problems.push(`dialog: ${dialog.message()}`)
      void dialog.accept()
    })
  }

  /** Goes to another route without loading the page again. */
  async go(hash: string): Promise<void> {
    await this.page.evaluate(`void (location.hash = ${JSON.stringify(hash)})`)
  }

  /** The visible text of the page. */
  text(): Promise<string> {
    return this.page.locator('body').innerText()
  }

  /** Waits until the page shows this; resolves with how many milliseconds that took. */
  async shows(wanted: string | RegExp, timeoutMs = 60_000): Promise<number> {
    const beganMs = performance.now()
    let text = ''
    const look = async (): Promise<boolean> => {
      text = await this.page.evaluate<string>('document.body.innerText')
      return typeof wanted === 'string' ? text.includes(wanted) : wanted.test(text)
    }
    const why = (): string => [text.slice(0, 2_000), ...this.problems].join('\n')
    await until(`the page shows ${String(wanted)}`, look, { timeoutMs, everyMs: 25, why })
    return Math.round(performance.now() - beganMs)
  }

  /** Fails if there were problems since the last call, other than those that a test has caused on purpose. */
  expectQuiet(but?: RegExp): void {
    const found = this.problems.splice(0).filter((problem) => but?.test(problem) !== true)
    expect(found.length === 0, () => found.join('\n'))
  }

  /**
   * Returns axe violations and horizontal overflow, in light and dark mode, at 360 px and, with `alsoWide`, at desktop
   * width.
   */
  async faults(name: string, alsoWide = false): Promise<readonly string[]> {
    const { page } = this
    const shots = process.env['SHOTS']
    if (await page.evaluate('globalThis.axe === undefined')) await page.evaluate(`${axe.source};0`)
    const found: string[] = []
    for (const size of alsoWide || shots !== undefined ? [narrow, wide] : [narrow]) {
      await page.setViewportSize(size)
      for (const colorScheme of ['dark', 'light'] as const) {
        await page.emulateMedia({ colorScheme })
        const faults = [
          ...(await page.evaluate<string[]>(findOverflow)),
          ...(await page.evaluate<string[]>(violations)),
        ]
        found.push(...faults.map((fault) => `${name}, ${size.width} px, ${colorScheme}: ${fault}`))
        if (shots === undefined) continue
        mkdirSync(shots, { recursive: true })
        await page.screenshot({
          path: join(shots, `${name.replace(/\W+/g, '-')}-${size.width}-${colorScheme}.png`),
          fullPage: true,
        })
      }
    }
    await page.setViewportSize(wide)
    return found
  }

  /** Fails if the page currently has {@link faults}, or has had {@link problems}. */
  async audit(name: string, alsoWide = false): Promise<void> {
    const faults = await this.faults(name, alsoWide)
    expect(faults.length === 0, () => faults.join('\n'))
    this.expectQuiet()
  }

  close(): Promise<void> {
    return this.page.context().close()
  }
}
