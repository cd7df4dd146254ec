/**
 * Decides which requests of web pages reach a website. The rules for calls (`net/link/cross-origin.ts`) apply, with
 * exceptions for the website's own pages, for links, and for a domain that was opened to other sites.
 */
import type { IncomingMessage } from 'node:http'
import { NitroError } from '../../../../../base/index.ts'
import { judgePage } from '../../../../../net/index.ts'
import type { PageRules } from '../../../../../net/index.ts'
import { headerOf, isEncrypted } from '../../../service/gateway.ts'
import type { KnownService } from '../catalog/service.ts'
import { isNavigation } from './request.ts'
import type { SiteRequest } from './request.ts'

/** Throws `PermissionDenied`. */
export function checkOrigin(pages: PageRules, { request, prefix }: SiteRequest, { wanted }: KnownService): void {
  const verdict = judgePage(pages, { header: (name) => headerOf(request, name), isEncrypted: isEncrypted(request) })
  if (verdict.passes) return
  if (verdict.rule === 'Host') throw new NitroError('PermissionDenied', verdict.message)
  // Under `Referrer-Policy: no-referrer` a page's own forms have `Origin: null`. No page can forge this header.
  const isOwn = request.headers['sec-fetch-site'] === 'same-origin'
  if (isOwn || isNavigation(request) || (prefix === '' && wanted?.crossSite === true)) return
  const remedy = 'a website that is run with --domain and --cross-site gets the requests of all sites at its domain'
  throw new NitroError('PermissionDenied', `${verdict.message}; ${remedy}`)
}

/**
 * Over plain HTTP, browsers send no `Sec-Fetch-Site`, so the forms of a page with the policy `no-referrer` would look
 * like foreign ones. Such a page gets `same-origin`, which also tells other sites nothing, but keeps `Origin` for its own.
 */
export function keepingOwnOrigin({ headers }: IncomingMessage, answerHeaders: readonly string[]): readonly string[] {
  if (headers['sec-fetch-site'] !== undefined || headers.accept?.includes('text/html') !== true) return answerHeaders
  return answerHeaders.map((text, at) => {
    const isPolicy = at % 2 === 1 && answerHeaders[at - 1]?.toLowerCase() === 'referrer-policy'
    return isPolicy ? text.replaceAll(/no-referrer(?!-)/gi, 'same-origin') : text
  })
}
