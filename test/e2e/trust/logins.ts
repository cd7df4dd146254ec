/**
 * Tests logins with third parties: through an OIDC provider, from a page in a browser, and by verifying a token with
 * the published keys alone.
 */
import { execFile } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { request } from 'node:https'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { startIssuer } from '../../support/issuer.ts'
import type { TokenOptions } from '../../support/issuer.ts'
import { expect, freePorts, nitrostate, root, ServerProcess } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'
import { Page } from './page.ts'

/** A script that verifies a login token, knowing only the URL of the public keys. */
const checker = `
import { createRemoteJWKSet, jwtVerify } from 'jose'
const [url, token] = process.argv.slice(-2)
const { payload } = await jwtVerify(token, createRemoteJWKSet(new URL(url)), { audience: 'nitrostate' })
console.log(payload.sub)
`

/**
 * Adds a server to a running cluster and tests logins there. A new server is needed because it must be configured with
 * the OIDC provider and the page's origin. `dataDir` belongs to the running server; `directory` is for temporary files.
 * The cluster `bft` has no learners, so one of its members is restarted instead. Throws if a check fails.
 */
export async function logins(address: string, dataDir: string, directory: string, bft?: Cluster): Promise<void> {
  const files = join(directory, 'logins')
  mkdirSync(files, { recursive: true })
  const run = async (line: readonly string[], input?: string): Promise<string> => {
    const { code, out, err } = await nitrostate(line, input)
    expect(code === 0, () => `nitrostate ${line.join(' ')} ended with ${code}: ${err}`)
    return out
  }
  const asOwner = (line: string, input?: string): Promise<string> =>
    run([...line.split(' '), '--data-dir', dataDir, '--endpoints', address], input)
  const invite = async (line: string): Promise<string> =>
    /nsi1\.[\w.-]+/.exec(await asOwner(`invite${line}`))?.[0] ?? ''

  await asOwner('role add logins')
  await asOwner('role grant-permission logins readwrite logins/ --prefix')
  const [issuer, listed, stranger] = await Promise.all([startIssuer(), Page.serve(), Page.serve()])
  const own = bft?.at('n3').address ?? `127.0.0.1:${(await freePorts(1))[0]}`
  const settings = ['--oidc-issuer', issuer.url, '--oidc-audience', 'nitro', '--allow-origin', listed.origin]
  const place = ['--name', 'logins', '--data-dir', join(files, 'data'), '--listen', own]
  await bft?.server('n3').stop()
  const server =
    bft?.start('n3', { entry: settings }) ??
    new ServerProcess({
      logPath: join(files, 'server.log'),
      args: [...place, '--invite', await invite(' --learner'), ...settings],
    })
  try {
    await server.wrote(/"msg":"ready"|ready/)
    const identity = join(files, 'ada.json')
    await run(['login', await invite(' --user ada --role logins'), '--identity', identity])
    await run(['login', '--etcd', join(files, 'certs'), '--identity', identity])
    const ca = join(files, 'certs/ca.crt')
    const authority = await readFile(ca)
    const put = async (token: string): Promise<number> =>
      statusOf(`https://${own}/v3/kv/put`, authority, token, { key: btoa('logins/x'), value: btoa('1') })

    expect((await put(await issuer.token('ada'))) === 200, "a token of the company's service does not log ada in")
    const wrong: Readonly<Record<string, readonly [string, TokenOptions]>> = {
      audience: ['ada', { audience: 'other' }],
      signature: ['ada', { by: 'a stranger' }],
      algorithm: ['ada', { by: 'a shared secret' }],
      end: ['ada', { endsIn: -60 }],
      user: ['root', {}],
    }
    for (const [what, [user, wish]] of Object.entries(wrong)) {
      const status = await put(await issuer.token(user, wish))
      expect(status === 401, `a token with a wrong ${what} is answered with ${status}`)
    }
    await run(['login', '--with-token', '--identity', identity], await issuer.token('ada'))
    await run(['put', 'logins/y', '1', '--identity', identity, '--endpoints', own])

    const url = `https://${own}`
    const page = await listed.visit(url, await invite(' --user ada'), files)
    expect(page.user === 'ada' && page.writes?.join() === '200,403', () => `a listed page got ${JSON.stringify(page)}`)
    const refused = await stranger.visit(url, await invite(' --user ada'), files)
    expect(refused.error !== undefined, () => `a page that is not listed got ${JSON.stringify(refused)}`)

    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['--input-type=module', '--eval', checker, '--', `https://${address}/.well-known/jwks.json`, page.token ?? ''],
      { cwd: root, env: { ...process.env, NODE_EXTRA_CA_CERTS: ca } },
    )
    expect(stdout.trim() === 'ada', `jose takes the login for one of ${stdout}`)
  } finally {
    listed.close()
    stranger.close()
    await issuer.stop()
    if (bft === undefined)
      await nitrostate(['member', 'remove', 'logins', '--data-dir', dataDir, '--endpoints', address])
    await server.kill()
  }
}

function statusOf(url: string, ca: Buffer, token: string, body: unknown): Promise<number> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { method: 'POST', ca, headers: { authorization: `Bearer ${token}` } }, (response) => {
      void text(response).then(() => resolve(response.statusCode ?? 0), reject)
    })
    asked.once('error', reject).end(JSON.stringify(body))
  })
}
