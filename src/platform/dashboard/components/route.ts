/** The dashboard's router. The route is in the URL's hash, as in `#/services/mailer?tab=log`. */
import { useEffect, useState } from 'preact/hooks'

export const pages = ['overview', 'data', 'streams', 'queues', 'records', 'services', 'access'] as const
export type Page = (typeof pages)[number]

export interface Route {
  readonly page: Page
  /** The path segments after the page's name. User-supplied text belongs in the query. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

/** Returns the `href` of a route. */
export function hrefOf(
  page: Page,
  path: readonly string[] = [],
  query: Readonly<Record<string, string | undefined>> = {},
): string {
  const given = Object.entries(query).filter((one): one is [string, string] => one[1] !== undefined)
  const search = new URLSearchParams(given).toString()
  return `#/${[page, ...path.map(encodeURIComponent)].join('/')}${search === '' ? '' : `?${search}`}`
}

function routeOf(hash: string): Route {
  const [, place = '', search = ''] = /^#?\/?([^?]*)\??(.*)$/.exec(hash) ?? []
  const [first, ...path] = place.split('/').filter((part) => part !== '')
  const page = pages.find((one) => one === first) ?? 'overview'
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
