/** A web server for browser tests. It serves one bundled page, and receives the results that the page reports. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { build } from 'esbuild'
import { root, until } from '../harness/index.ts'
import { open } from '../pages/browser.ts'
import type { PageResults } from './page.ts'

/**
 * Bundles a page with the built package and no special configuration, as users do. Resolves with the scripts by name.
 */
export async function bundlePage(page: string): Promise<ReadonlyMap<string, string>> {
  const { outputFiles } = await build({
    entryPoints: [join(root, page)],
    bundle: true,
    write: false,
    splitting: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    tsconfigRaw: {},
    outdir: 'site',
  })
  return new Map(outputFiles.map((file) => [basename(file.path), file.text]))
}

export class Site {
  private readonly files: ReadonlyMap<string, string>
  private found: PageResults | undefined
  private readonly server = createServer((request, response) => {
    const { pathname } = new URL(request.url ?? '', 'http://page')
    if (pathname === '/result') {
      return void text(request).then((body) => {
        response.end()
        this.found = JSON.parse(body) as PageResults
      })
    }
    const script = this.files.get(basename(pathname))
    // No page needs `eval`, and a strict policy would stop it.
    response.setHeader('content-security-policy', "script-src 'self'")
    if (script !== undefined) return void response.writeHead(200, { 'content-type': 'text/javascript' }).end(script)
    response.writeHead(200, { 'content-type': 'text/html' })
    response.end('<!doctype html><title>page</title><script type="module" src="/page.js"></script>')
  })

  private constructor(files: ReadonlyMap<string, string>) {
    this.files = files
  }

  static async serve(page = 'test/e2e/browser/page.ts'): Promise<Site> {
    const site = new Site(await bundlePage(page))
    await new Promise<void>((resolve) => site.server.listen(0, '127.0.0.1', resolve))
    return site
  }

  get origin(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`
  }

  /** Opens the page, and resolves with the results that it reports. */
  async visit(asked: Readonly<Record<string, string>>, directory: string): Promise<PageResults> {
    this.found = undefined
    const end = open(`${this.origin}/?${new URLSearchParams(asked).toString()}`, directory)
    await until('the page to be done', () => this.found !== undefined)
    end()
    return this.found ?? {}
  }

  close(): void {
    this.server.close()
    this.server.closeAllConnections()
  }
}
