/** Tests device login from a page in headless Chromium, which generates a non-extractable key and logs in with it. */
import { spawn } from 'node:child_process'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { atExit, expect } from '../harness/index.ts'

/** The page's result: the user and the login token, or an error. */
export interface PageResult {
  readonly user?: string
  readonly token?: string
  /** The status of a write with the login, and of one that the user may not do. */
  readonly writes?: readonly number[]
  readonly error?: string
}

const browserMs = 60_000

/** The page script. `server` is the URL of a server, and `invite` is a user's invite. */
const script = `
const post = async (path, body, token) => {
  const headers = token === undefined ? {} : { authorization: 'Bearer ' + token }
  const response = await fetch(server + path, { method: 'POST', headers, body: JSON.stringify(body) })
  return { status: response.status, json: await response.json() }
}
const base64url = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/[+]/g, '-').replace(/[/]/g, '_').replace(/=/g, '')
const logIn = async () => {
  const { privateKey, publicKey } = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign'])
  const key = await crypto.subtle.exportKey('jwk', publicKey)
  const { device } = (await post('/v1/devices', { invite, key })).json
  const { challenge } = (await post('/v1/challenges', { device })).json
  const hash = { name: 'ECDSA', hash: 'SHA-256' }
  const signature = base64url(await crypto.subtle.sign(hash, privateKey, new TextEncoder().encode(challenge)))
  const { user, token } = (await post('/v1/login', { device, challenge, signature })).json
  const put = async (name) => (await post('/v3/kv/put', { key: btoa(name), value: btoa('1') }, token)).status
  return { user, token, writes: [await put('logins/page'), await put('other')] }
}
logIn()
  .catch((error) => ({ error: String(error) }))
  .then((result) => fetch('/result', { method: 'POST', body: JSON.stringify(result) }))
`

/** A web server with one page. */
export class Page {
  readonly origin: string
  private readonly server: ReturnType<typeof createServer>
  private content = ''
  private found: (result: PageResult) => void = () => {}

  private constructor(server: ReturnType<typeof createServer>) {
    this.server = server
    this.origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    server.on('request', (request, response) => {
      if (request.url !== '/result')
        return void response.writeHead(200, { 'content-type': 'text/html' }).end(this.content)
      void text(request).then((body) => {
        response.end()
        this.found(JSON.parse(body) as PageResult)
      })
    })
  }

  static async serve(): Promise<Page> {
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return new Page(server)
  }

  /** Opens the page in a browser with a profile of its own in `directory`. */
  async visit(server: string, invite: string, directory: string): Promise<PageResult> {
    const given = `const server = ${JSON.stringify(server)}, invite = ${JSON.stringify(invite)}`
    this.content = `<!doctype html><title>page</title><script type="module">${given}${script}</script>`
    const flags = ['--headless=new', '--no-sandbox', '--disable-gpu', '--ignore-certificate-errors', '--no-first-run']
    const profile = `--user-data-dir=${join(directory, `browser-${new URL(this.origin).port}`)}`
    const browser = spawn('chromium', [...flags, profile, this.origin], { stdio: 'ignore', detached: true })
    const forget = atExit(() => {
      // The browser's own processes are in its group.
      if (browser.pid !== undefined && browser.exitCode === null) process.kill(-browser.pid, 'SIGKILL')
    })
    const ended = new Promise<PageResult>((resolve) => {
      browser.once('error', (error) => resolve({ error: `no chromium: ${error.message}` }))
      browser.once('exit', (code) => resolve({ error: `chromium ended with ${code}` }))
      setTimeout(() => resolve({ error: `no result within ${browserMs} ms` }), browserMs).unref()
    })
    const result = await Promise.race([new Promise<PageResult>((resolve) => (this.found = resolve)), ended])
    forget()
    expect(result.error === undefined || !result.error.includes('chromium'), () => String(result.error))
    return result
  }

  close(): void {
    this.server.close()
    this.server.closeAllConnections()
  }
}
