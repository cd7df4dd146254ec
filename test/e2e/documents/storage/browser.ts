/** Runs the tests of IndexedDB document storage in a real browser, and collects their results. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { build } from 'esbuild'
import { root, until } from '../../harness/index.ts'
import { open } from '../../pages/browser.ts'
import type { Outcome } from './page.ts'

/** Resolves with the outcome of each case. */
export async function casesInBrowser(directory: string): Promise<readonly Outcome[]> {
  const { outputFiles } = await build({
    entryPoints: ['page', 'frame'].map((name) => `${root}/test/e2e/documents/storage/${name}.ts`),
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    outdir: 'site',
    tsconfigRaw: {},
  })
  let outcomes: readonly Outcome[] | undefined
  const server = createServer((request, response) => {
    const path = request.url ?? '/'
    if (path === '/result') {
      return void text(request).then((body) => {
        response.end()
        outcomes = JSON.parse(body)
      })
    }
    const script = outputFiles.find((file) => file.path.endsWith(path))?.text
    if (script !== undefined) return void response.writeHead(200, { 'content-type': 'text/javascript' }).end(script)
    response.writeHead(200, { 'content-type': 'text/html' })
    response.end(
      `<!doctype html><body><script type="module" src="/${path === '/frame' ? 'frame' : 'page'}.js"></script>`,
    )
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    const end = open(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, directory)
    await until('the page to be done', () => outcomes !== undefined, { timeoutMs: 180_000 })
    end()
    return outcomes ?? []
  } finally {
    server.close()
    server.closeAllConnections()
  }
}
