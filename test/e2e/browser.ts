/** Tests the client in a real browser against a real server. Needs Debian's `chromium`. */
import { once } from 'node:events'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { expect, freePorts, main, nitrostate, ServerProcess } from './harness/index.ts'
import { Site } from './browser/site.ts'

await main('browser', async ({ report, directory }) => {
  const [port] = await freePorts(1)
  const endpoint = `127.0.0.1:${port}`
  const dataDir = join(directory, 'data')
  const [listed, stranger] = await Promise.all([Site.serve(), Site.serve()])
  const server = new ServerProcess({
    logPath: join(directory, 'server.log'),
    args: ['--name', 'n1', '--data-dir', dataDir, '--listen', endpoint, '--allow-origin', listed.origin],
  })
  await server.wrote(/ready/)

  await report.check('a listed page writes, watches, locks, reads the status and runs a job', async () => {
    const found = await listed.visit({ endpoint }, directory)
    const isRight = found.seen === 'blue' && (found.token ?? 0) > 0 && found.leader === 'n1' && found.due === true
    expect(isRight, () => `it got ${JSON.stringify(found)}`)
  })

  await report.check('a URL does as well', async () => {
    const found = await listed.visit({ endpoint: `http://${endpoint}` }, directory)
    expect(found.seen === 'blue', () => `it got ${JSON.stringify(found)}`)
  })

  await report.check('a page of another origin gets 403', async () => {
    const { error = '' } = await stranger.visit({ endpoint }, directory)
    expect(error.includes('--allow-origin'), () => `it was told ${error}`)
    const asking = new WebSocket(`ws://${endpoint}/v1/link`, { origin: stranger.origin })
    const [, { statusCode }] = await once(asking, 'unexpected-response')
    expect(statusCode === 403, () => `it was answered with ${statusCode}`)
  })

  await report.check('a device logs in, reloads, and is still logged in', async () => {
    const run = async (line: string, input?: string): Promise<string> => {
      const words = [...line.split(' '), '--data-dir', dataDir, '--endpoints', endpoint]
      const { code, out, err } = await nitrostate(words, input)
      expect(code === 0, () => `nitrostate ${line} ended with ${code}: ${err}`)
      return out
    }
    await run('user add root', 'secret')
    await run('user grant-role root root')
    await run('role add page')
    await run('role grant-permission page readwrite page/ --prefix')
    await run('auth enable')
    const invite = /nsi1\.[\w.-]+/.exec(await run('invite --user ada --role page'))?.[0] ?? ''
    const found = await listed.visit({ endpoint, invite }, directory)
    expect(found.writes?.join() === 'ok,PermissionDenied,ok,PermissionDenied', () => `it got ${JSON.stringify(found)}`)
  })

  listed.close()
  stranger.close()
  await server.stop()
})
