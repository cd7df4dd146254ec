/** Serves a third-party page and opens it in the browser, for the tests of cross-origin protection. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { until } from '../harness/index.ts'
import { open } from './browser.ts'

/** A third-party web server with one page, which posts its results back. */
export class Page {
  private readonly server = createServer((request, response) => {
    if (request.url !== '/result') {
      return void response.writeHead(200, { 'content-type': 'text/html' }).end(this.content)
    }
    void text(request).then((body) => {
      response.end()
      this.result = JSON.parse(body)
    })
  })
  private content = ''
  private result: unknown

  static async serve(): Promise<Page> {
    const page = new Page()
    await new Promise<void>((resolve) => page.server.listen(0, '127.0.0.1', resolve))
    return page
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port
  }

  /** Opens the page by this name of the server, and resolves with what it reports. */
  async visit<T>(host: string, script: string, servers: readonly string[], directory: string): Promise<T> {
    const given = `const servers = ${JSON.stringify(servers)}`
    this.content = `<!doctype html><title>page</title><body><script type="module">${given}\n${script}</script>`
    const end = open(`http://${host}:${this.port}/`, directory)
    await until('the page to be done', () => this.result !== undefined)
    end()
    this.server.close()
    this.server.closeAllConnections()
    return this.result as T
  }
}
