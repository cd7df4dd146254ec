/** Parses and normalizes the endpoints at which clients reach nodes: `host:port`, or a URL such as that of a proxy. */
import { NitroError } from '../../base/index.ts'
import { formatAddress, parseAddress } from './address.ts'
import type { Address } from './address.ts'

/** The HTTP path at which WebSocket links are opened. */
export const linkPath = '/v1/link'

/** A parsed endpoint. */
export interface Endpoint extends Address {
  /** Whether a URL asks for TLS; undefined for `host:port`, which says nothing about that. */
  readonly isSecure: boolean | undefined
  /** With the query of the URL, if it has one. */
  readonly path: string
}

const schemes: Readonly<Record<string, 'ws' | 'wss'>> = { http: 'ws', https: 'wss', ws: 'ws', wss: 'wss' }
const usualPorts = { ws: '80', wss: '443' } as const

/** Whether a normalized endpoint is a URL. */
export function isUrl(endpoint: string): boolean {
  return /^wss?:\/\//.test(endpoint)
}

/**
 * Returns the canonical form of an endpoint: `host:port` is unchanged, and `https://state.example/` becomes
 * `wss://state.example/v1/link`. Throws `InvalidArgument`.
 */
export function normalEndpoint(text: string): string {
  const [, typed] = /^([a-z]+):\/\//i.exec(text) ?? []
  if (typed === undefined) {
    const { host, port } = parseAddress(text)
    return formatAddress(host, port)
  }
  const scheme = schemes[typed.toLowerCase()]
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || scheme === undefined) throw refused(text, 'is not a valid node URL')
  if (url.username !== '' || url.password !== '')
    throw refused(text, 'contains a user name; use the option user instead')
  if (url.hash !== '') throw refused(text, 'has a part behind #, which servers never see')
  const port = url.port === usualPorts[scheme] ? '' : url.port
  const path = url.pathname === '/' ? linkPath : url.pathname
  return `${scheme}://${url.hostname}${port === '' ? '' : `:${port}`}${path}${url.search}`
}

/** Parses a normalized endpoint. Throws `InvalidArgument`. */
export function readEndpoint(endpoint: string): Endpoint {
  if (!isUrl(endpoint)) return { ...parseAddress(endpoint), isSecure: undefined, path: linkPath }
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined
  if (url === undefined) throw refused(endpoint, 'is not a valid node URL')
  const isSecure = url.protocol === 'wss:'
  const port = url.port === '' ? usualPorts[isSecure ? 'wss' : 'ws'] : url.port
  return { ...parseAddress(`${url.hostname}:${port}`), isSecure, path: url.pathname + url.search }
}

function refused(text: string, why: string): NitroError {
  const message = `"${text}" ${why}; an endpoint is like 127.0.0.1:7401 or wss://state.example`
  return new NitroError('InvalidArgument', message, { details: { address: text } })
}
