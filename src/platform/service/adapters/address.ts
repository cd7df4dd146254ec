/**
 * Parses the addresses that choose adapters. `URL` can't, because they may list several hosts. Any part of a malformed
 * address may be a piece of a password, so errors describe the mistake and don't quote the text.
 */
import { NitroError } from '../../../../base/index.ts'
import type { AdapterAddress, AdapterHost } from './api.ts'

const portMax = 0xffff
const escapeAdvice = 'in a user name or password, write / ? # % as %2F %3F %23 %25'

/** Throws `InvalidArgument`, which names `setting`. `schemes` serve as examples there. */
export function parseAdapterAddress(
  text: string,
  setting: string,
  schemes: readonly string[] = ['scheme'],
): AdapterAddress {
  const [, scheme, authority = '', path = '', query = ''] =
    /^([a-z][a-z\d+.-]*):\/\/([^/?]*)\/?([^?]*)\??(.*)$/is.exec(text) ?? []
  const wrong = (problem: string): NitroError => wrongAddress({ setting }, problem)
  if (/^["']/.test(text)) throw wrong('it begins with a quotation mark; leave out both marks')
  if (scheme === undefined)
    throw wrong(`it must begin with a scheme, as in ${schemes.map((one) => `${one}://host:port`).join(' or ')}`)
  if (/[\0-\x1f\x7f]/.test(text)) throw wrong('it has a line break or another control character')
  if (/,\s*[a-z]+:$/i.test(authority) && path.startsWith('/'))
    throw wrong('write the scheme and the credentials once, as in scheme://user:password@one,two')
  if (text.includes('#') || path.includes('@')) throw wrong(`it has a misplaced # or @; ${escapeAdvice}`)
  // A password with a question mark would pass for a host, a port and parameters.
  if (query.split('&').some((pair) => pair.includes('@') && !pair.startsWith('adapter=')))
    throw wrong(`it has an @ among its parameters; write it there as %40, and ${escapeAdvice}`)
  const decode = (part: string): string => {
    try {
      return decodeURIComponent(part)
    } catch {
      throw wrong('it has a % that begins no escape; write a percent sign as %25')
    }
  }
  const hostsAt = authority.lastIndexOf('@') + 1
  const [user, password] = splitOnce(authority.slice(0, Math.max(0, hostsAt - 1)), ':')
  const hostList = authority.slice(hostsAt)
  const hosts = hostList === '' ? [] : hostList.split(',').map((one) => hostOf(one.trim(), wrong))
  const parameters = new Map<string, string>()
  for (const pair of query.split('&').filter((one) => one !== '')) {
    const [name, value] = splitOnce(pair, '=')
    if (value === undefined || !/^[a-z][\w.-]*$/i.test(name))
      throw wrong(`its parameters must be like ?name=value&name=value; ${escapeAdvice}`)
    if (parameters.has(name)) throw wrong(`it has the parameter ${name} twice`)
    parameters.set(name, decode(value))
  }
  return {
    scheme: scheme.toLowerCase(),
    hosts,
    user: user === '' ? undefined : decode(user),
    password: password === undefined ? undefined : decode(password),
    path: decode(path),
    parameters,
    shown: `${scheme.toLowerCase()}://${hostList}${path === '' ? '' : `/${path}`}`,
    setting,
  }
}

/** The error for an address that its adapter can't use. `problem` must not quote a secret. */
export function wrongAddress({ setting }: Pick<AdapterAddress, 'setting'>, problem: string): NitroError {
  return new NitroError('InvalidArgument', `the address in ${setting} is wrong: ${problem}`, {
    details: { option: setting },
  })
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function hostAndPort({ host, port }: AdapterHost, defaultPort: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port ?? defaultPort}`
}

function splitOnce(text: string, separator: string): readonly [string, string | undefined] {
  const at = text.indexOf(separator)
  return at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + 1)]
}

function hostOf(text: string, wrong: (problem: string) => NitroError): AdapterHost {
  const [, ipv6, name, digits] = /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?$/i.exec(text) ?? []
  const host = ipv6 ?? name
  if (host === undefined) throw wrong(`each host must be like name, name:port or [::1]:port; ${escapeAdvice}`)
  const port = digits === undefined ? undefined : Number(digits)
  if (port !== undefined && (port < 1 || port > portMax)) throw wrong(`a port must be from 1 to ${portMax}`)
  return { host, port }
}
