/**
 * The dashboard's router. The route is in the URL's hash, as in `#/services/mailer?namespace=shop&tab=log`. Nothing but
 * the address remembers the namespace, so a copy of it opens the same page in any browser.
 */
import { useEffect, useState } from 'preact/hooks'

export const pages = ['overview', 'data', 'streams', 'queues', 'records', 'services', 'access'] as const
export type Page = (typeof pages)[number]

export interface Route {
  /** Undefined if the address names no page. */
  readonly page: Page | undefined
  /** The path segments after the page's name. User-supplied text belongs in the query. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

/** Returns the `href` of a route. It stays in the namespace of the current address, unless `query` names another. */
export function hrefOf(
  page: Page,
  path: readonly string[] = [],
  query: Readonly<Record<string, string | undefined>> = {},
): string {
  const { namespace = routeOf(location.hash).query.get('namespace') ?? undefined, ...rest } = query
  const given = Object.entries({ namespace, ...rest }).filter((one): one is [string, string] => one[1] !== undefined)
  const search = new URLSearchParams(given).toString()
  return `#/${[page, ...path.map(encodeURIComponent)].join('/')}${search === '' ? '' : `?${search}`}`
}

function routeOf(hash: string): Route {
  const [, place = '', search = ''] = /^#?\/?([^?]*)\??(.*)$/.exec(hash) ?? []
  const [first = 'overview', ...path] = place.split('/').filter((part) => part !== '')
  const page = pages.find((one) => one === first)
  return { page, path: path.map(decoded), query: new URLSearchParams(search) }
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

/** Navigates to an `href`. `replace` adds no history entry, which suits typing in a filter. */
export function go(href: string, { replace = false } = {}): void {
  if (replace) location.replace(href)
  else location.assign(href)
}

/** Returns the `href` of the current address with these parameters changed. Undefined removes one. */
export function hrefWith(changed: Readonly<Record<string, string | undefined>>): string {
  const { page = 'overview', path, query } = routeOf(location.hash)
  return hrefOf(page, path, { ...Object.fromEntries(query), ...changed })
}

/** The text of a list's filter, which is kept in the address. A change leads back to the list's first page. */
export function useFilter(): readonly [string, (typed: string) => void] {
  const change = (typed: string): void =>
    go(hrefWith({ filter: typed || undefined, from: undefined }), { replace: true })
  return [useRoute().query.get('filter') ?? '', change]
}

export function useRoute(): Route {
  const [, setHash] = useState(location.hash)
  useEffect(() => {
    const moved = (): void => setHash(location.hash)
    addEventListener('hashchange', moved)
    moved()
    return () => removeEventListener('hashchange', moved)
  }, [])
  return routeOf(location.hash)
}
