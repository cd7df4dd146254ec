/**
 * A web server for the offline editing test. It serves the page, and passes commands from the test script to the tabs.
 */
import { createServer } from 'node:http'
import type { ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename } from 'node:path'
import { text } from 'node:stream/consumers'
import { bundlePage } from '../../browser/site.ts'
import { until } from '../../harness/index.ts'
import type { TabAnswer, TabCommand } from './page.ts'

const hangTimeoutMs = 120_000

export class Tabs {
  private readonly scripts: ReadonlyMap<string, string>
  /** Tabs that are waiting for a command. A tab polls again after a reload. */
  private readonly waiting = new Map<string, ServerResponse>()
  private readonly answers = new Map<string, TabAnswer>()
  private readonly server = createServer((request, response) => {
    const { pathname } = new URL(request.url ?? '', 'http://page')
    const [, kind, tab = ''] = pathname.split('/')
    if (kind === 'orders') return void this.waiting.set(tab, response)
    if (kind === 'answers') {
      return void text(request).then((body) => {
        response.end()
        this.answers.set(tab, JSON.parse(body) as TabAnswer)
      })
    }
    const script = this.scripts.get(basename(pathname))
    if (script !== undefined) return void response.writeHead(200, { 'content-type': 'text/javascript' }).end(script)
    response.writeHead(200, { 'content-type': 'text/html' })
    response.end('<!doctype html><title>page</title><script type="module" src="/page.js"></script>')
  })

  private constructor(scripts: ReadonlyMap<string, string>) {
    this.scripts = scripts
  }

  static async serve(): Promise<Tabs> {
    const tabs = new Tabs(await bundlePage('test/e2e/documents/tabs/page.ts'))
    await new Promise<void>((resolve) => tabs.server.listen(0, '127.0.0.1', resolve))
    return tabs
  }

  get origin(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`
  }

  /** The address of a tab whose client connects to this endpoint. */
  addressOf(tab: string, endpoint: string): string {
    return `${this.origin}/?${new URLSearchParams({ tab, endpoint }).toString()}`
  }

  /** Sends a command as soon as the tab polls, and resolves with the reply. */
  async order(tab: string, order: TabCommand): Promise<TabAnswer> {
    const response = await until(`the tab ${tab} asks what to do`, () => this.waiting.get(tab), {
      timeoutMs: hangTimeoutMs,
    })
    this.waiting.delete(tab)
    this.answers.delete(tab)
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(order))
    return order.kind === 'reload' ? {} : this.answer(tab)
  }

  answer(tab: string): Promise<TabAnswer> {
    return until(`the tab ${tab} answers`, () => this.answers.get(tab), { timeoutMs: hangTimeoutMs })
  }

  close(): void {
    this.server.close()
    this.server.closeAllConnections()
  }
}
