/** Serves the dashboard's static files, and defines its Content Security Policy and other security headers. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'

/**
 * Sent with every response of the dashboard's port. Scripts can only come from the gateway's files, and no string can
 * become markup.
 */
export const policy: Readonly<Record<string, string>> = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'same-origin',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
}

const types: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html; charset=utf-8'],
  ['js', 'text/javascript; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['svg', 'image/svg+xml'],
  ['png', 'image/png'],
  ['ico', 'image/x-icon'],
])

function fileOf(path: string): { readonly name: string; readonly type: string | undefined } {
  const [, name = '', ending = ''] = /^\/([\w-]{1,64}\.([a-z]+))$/.exec(path === '/' ? '/index.html' : path) ?? []
  return { name, type: types.get(ending) }
}

/** Whether a static file could have this path. */
export function isFilePath(path: string): boolean {
  return fileOf(path).type !== undefined
}

/**
 * Sends the requested file if it is directly in `folder`; returns false otherwise. Nothing is cached in memory, and
 * browsers revalidate on every use.
 */
export async function sendFile(
  folder: string,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<boolean> {
  const { name, type } = fileOf(path)
  const file = join(folder, name)
  const facts = type === undefined ? undefined : await stat(file).catch(() => undefined)
  if (facts?.isFile() !== true) return false
  // Uses ctime, because npm gives the files of all releases the same mtime.
  const etag = `"${facts.size.toString(36)}-${Math.round(facts.ctimeMs).toString(36)}"`
  const fields = { etag, 'cache-control': 'no-cache' }
  if (request.headers['if-none-match'] === etag) response.writeHead(304, fields).end()
  else {
    response.writeHead(200, { ...fields, 'content-type': type, 'content-length': facts.size })
    if (request.method === 'HEAD') response.end()
    else await pipeline(createReadStream(file), response)
  }
  return true
}
