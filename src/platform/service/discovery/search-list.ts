/** The system's DNS search list (resolv.conf(5)). Node applies it only in `dns.lookup`, which can't ask for SRV records. */
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'

export interface SearchList {
  readonly domains: readonly string[]
  /** A name with at least this many dots is tried as it is before any domain is appended. */
  readonly ndots: number
}

/** Reads the configuration each time, because it changes with the network. Like the system, it ignores a file that it can't read. */
export async function readSearchList(): Promise<SearchList> {
  const file = await readFile('/etc/resolv.conf', 'utf8').catch(() => '')
  return parseSearchList(file, process.env, hostname())
}

/** Later lines override earlier ones, and the environment overrides the file. The default is the domain of the host's own name. */
export function parseSearchList(
  file: string,
  env: Readonly<Record<string, string | undefined>>,
  host: string,
): SearchList {
  const lines = [...file.split('\n'), `options ${env['RES_OPTIONS'] ?? ''}`]
  if (env['LOCALDOMAIN'] !== undefined) lines.push(`search ${env['LOCALDOMAIN']}`)
  let domains = host.includes('.') ? [host.slice(host.indexOf('.') + 1)] : []
  let ndots = 1
  for (const line of lines) {
    const [keyword, ...values] = line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/)
    if (keyword === 'search' || keyword === 'domain') domains = values
    if (keyword !== 'options') continue
    for (const option of values) ndots = Number(/^ndots:(\d+)$/.exec(option)?.[1] ?? ndots)
  }
  return { domains, ndots }
}

/** The full names to ask for, in order. */
export function candidatesOf(name: string, { domains, ndots }: SearchList): readonly string[] {
  if (name.endsWith('.')) return [name]
  const completed = domains.map((domain) => `${name}.${domain}`.replace(/\.+$/, ''))
  const dots = name.split('.').length - 1
  return [...new Set(dots >= ndots ? [name, ...completed] : [...completed, name])]
}
