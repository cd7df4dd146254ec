/**
 * A step of the `day` scenario: a page in Chromium and a program on a laptop edit the same document in the encrypted
 * cluster.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { build } from 'esbuild'
import { expect, until } from '../harness/index.ts'
import { Browser } from '../notes/tab.ts'
import { nodeLine, type Deployment } from './deployment.ts'
import type { Day } from './day.ts'
import { runProgram } from './quickstart.ts'
import { reworded } from './terminal.ts'

export function note(day: Day, { owner, ada, kept }: Deployment): Promise<void> {
  return day.step('a page and a program edit a document', async () => {
    const section = day.read('docs/coding/web-pages.md#Log in')
    const people = day.read('docs/operating/trust.md#People')
    const program = section.program('connect()')
    const both = program.shown ?? ''
    ada.save('page.js', section.program('device:'))
    const [invite] = /nsi1\.\S+/.exec(await owner.type(people.line('--user ada'))) ?? []
    await using _site = await serve(join(ada.folder, 'page.js'), day.places.site)
    // Stands in for a browser that trusts the server's certificate.
    using browser = await Browser.start(day.directory, 'chromium', ['--ignore-certificate-errors'])
    const tab = await browser.open(day.places.here(section.line('#nsi1').text).replace('nsi1...', invite ?? ''))
    const shows = async (isRight: (text: string) => boolean): Promise<void> => {
      let text = ''
      const look = async (): Promise<boolean> => isRight((text = String(await tab.see('document.body.textContent'))))
      await until('the page shows the note', look, { why: () => `it shows: ${text}` })
    }
    await shows((text) => text !== '' && both.endsWith(text.trim()))

    const get = reworded(
      day.read('docs/coding/documents.md#On the command line').line('doc get'),
      'notes/7',
      'app/note',
    )
    await ada.repeat(get, (printed) => printed.includes('From a page.'))
    await ada.type(people.line('export NITROSTATE_IDENTITY'))
    await runProgram(ada, program, nodeLine(day))
    await shows((text) => text.trim() === both)
    kept.push(async () => {
      const printed = await ada.type(get)
      expect(printed.includes(both), `the note is\n${printed}`)
    })
  })
}

/** Bundles a page with no special configuration for the package, and serves it. */
async function serve(page: string, { port }: URL): Promise<AsyncDisposable> {
  const options = { bundle: true, write: false, format: 'esm', tsconfigRaw: {} } as const
  const { outputFiles } = await build({ entryPoints: [page], ...options })
  const server = createServer(({ url }, response) => {
    const [type, content] =
      url === '/page.js'
        ? ['text/javascript', outputFiles[0]?.text]
        : ['text/html', '<!doctype html><script type="module" src="/page.js"></script>']
    response.writeHead(200, { 'content-type': `${type}; charset=utf-8`, connection: 'close' }).end(content)
  })
  await once(server.listen(Number(port), '127.0.0.1'), 'listening')
  return server
}
