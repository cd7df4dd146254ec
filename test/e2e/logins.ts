/**
 * Tests logins at an encrypted server: of users, through OIDC providers, and from web pages. Needs Debian's `chromium`.
 */
import { join } from 'node:path'
import { freePorts, main, ServerProcess } from './harness/index.ts'
import { logins } from './trust/logins.ts'

await main('logins', async ({ report, directory }) => {
  const [port] = await freePorts(1)
  const address = `127.0.0.1:${port}`
  const dataDir = join(directory, 'data')
  const server = new ServerProcess({
    logPath: join(directory, 'server.log'),
    args: ['--name', 'n1', '--data-dir', dataDir, '--listen', address, '--tls', 'on'],
  })
  await server.wrote(/ready/)
  await report.check('companies, pages and whoever has the public keys', () => logins(address, dataDir, directory))
  await server.stop()
})
