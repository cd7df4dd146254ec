/** Parses the web origins (RFC 6454) from which browsers are allowed to connect to a listener. */
import { NitroError } from './errors.ts'

const originPattern = /^(https?):\/\/([a-z0-9._-]+|\[[0-9a-f:.]+\])(?::(\d{1,5}))?(\/?)(.*)$/
const usualPorts: Readonly<Record<string, string>> = { http: '80', https: '443' }

/**
 * Normalizes a user-supplied origin to the form that browsers send: `HTTPS://App.Example:443/` becomes
 * `https://app.example`. Throws `InvalidArgument`.
 */
export function readOrigin(typed: string, from = 'allowOrigin'): string {
  const refuse = (why: string): NitroError => {
    const message = `${from}: "${typed}" ${why}; an origin is a scheme, a host and maybe a port, like https://app.example`
    return new NitroError('InvalidArgument', message)
  }
  if (typed.includes('*')) throw refuse('would allow untrusted pages: name each origin')
  const [, scheme = '', host = '', port = '', slash, more] = originPattern.exec(typed.toLowerCase()) ?? []
  if (host === '' || (slash === '' && more !== '')) throw refuse('is not a web origin')
  const origin = `${scheme}://${host}${port === '' || port === usualPorts[scheme] ? '' : `:${port}`}`
  if (more !== '') throw refuse(`has more than an origin; the origin is ${origin}`)
  return origin
}
