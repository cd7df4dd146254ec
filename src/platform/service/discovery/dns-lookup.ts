/** Resolves a `host:port` or an SRV name to addresses, for DNS-based service discovery. */
import { promises } from 'node:dns'
import type { SrvRecord } from 'node:dns'
import { isIP } from 'node:net'
import { NitroError } from '../../../../base/index.ts'
import { formatAddress, parseAddress } from '../../../../net/index.ts'
import { systemNames } from '../../../../net/sockets/system-names.ts'
import { candidatesOf, readSearchList } from './search-list.ts'
import type { SearchList } from './search-list.ts'

const lookupMs = 2_000
/** The system's resolver does not tell the time to live of its answers. */
const systemTtlMs = 2_000

/** Addresses as `host:port`, with their time to live. */
export interface LookupResult {
  readonly addresses: readonly string[]
  readonly ttlMs: number
  /** For an SRV name: the priority and weight of each address. */
  readonly ranks?: ReadonlyMap<string, Rank>
}

type Rank = Pick<SrvRecord, 'priority' | 'weight'>

/** How the operating system resolves names. */
export interface SystemResolver {
  /** Resolves a host as other programs do, including the hosts file and the search list. */
  lookup(host: string): Promise<readonly { readonly address: string }[]>
  searchList(): Promise<SearchList>
}

export function isServiceRecord(name: string): boolean {
  return /^_[a-z0-9-]+\._(?:tcp|udp)(?:\.[^:\s]+)?$/i.test(name)
}

/** Whether an error means that the record does not exist, as opposed to a failed lookup. */
export function isAbsent(error: unknown): boolean {
  return ['ENOTFOUND', 'ENODATA', 'NotFound'].includes(codeOf(error))
}

function codeOf(error: unknown): string {
  return (error as { readonly code?: string }).code ?? ''
}

export function systemLookup(): Lookup {
  return new Lookup(new promises.Resolver({ timeout: lookupMs, tries: 2 }), {
    lookup: (host) => systemNames.resolve(host),
    searchList: readSearchList,
  })
}

export class Lookup {
  private readonly resolver: promises.Resolver
  private readonly system: SystemResolver | undefined

  /** Without `system`, only `resolver` is queried, and no search list is applied. */
  constructor(resolver: promises.Resolver, system?: SystemResolver) {
    this.resolver = resolver
    this.system = system
  }

  /** Rejects if DNS has no answer, or no address. */
  async find(name: string): Promise<LookupResult> {
    if (!isServiceRecord(name)) {
      const { host, port } = parseAddress(name)
      return this.system === undefined ? this.addresses(host, port) : lookUpWithSystem(this.system, host, port)
    }
    // The target "." says that the service is not offered (RFC 2782).
    const records = (await this.serviceRecords(name)).filter((record) => record.name !== '' && record.name !== '.')
    const answers = await Promise.allSettled(records.map((target) => this.addresses(target.name, target.port)))
    return { ...mergeResults(answers), ranks: ranksOf(records, answers) }
  }

  /** As in glibc, the search goes on after a missing name or a server failure, and ends at any other error, such as a timeout. */
  private async serviceRecords(name: string): Promise<readonly SrvRecord[]> {
    const candidates = this.system === undefined ? [name] : candidatesOf(name, await this.system.searchList())
    const errors: unknown[] = []
    for (const candidate of candidates) {
      try {
        return await this.resolver.resolveSrv(candidate)
      } catch (error) {
        if (!isAbsent(error) && codeOf(error) !== 'ESERVFAIL') throw error
        errors.push(error)
      }
    }
    throw mostTelling(errors)
  }

  /** The addresses of a full name, such as the target of an SRV record. If DNS has none, the hosts file may. */
  private async addresses(host: string, port: number): Promise<LookupResult> {
    if (isIP(host) !== 0) return { addresses: [formatAddress(host, port)], ttlMs: Infinity }
    const { resolver } = this
    const answers = [resolver.resolve4(host, { ttl: true }), resolver.resolve6(host, { ttl: true })]
    const found = await Promise.allSettled(
      answers.map(async (answer): Promise<LookupResult> => {
        const records = await answer
        const ttls = records.map(({ ttl }) => ttl * 1_000)
        return { addresses: records.map(({ address }) => formatAddress(address, port)), ttlMs: Math.min(...ttls) }
      }),
    )
    try {
      return mergeResults(found)
    } catch (error) {
      if (this.system === undefined) throw error
      return lookUpWithSystem(this.system, host, port).catch((second: unknown) => {
        throw mostTelling([error, second])
      })
    }
  }
}

async function lookUpWithSystem(system: SystemResolver, host: string, port: number): Promise<LookupResult> {
  const addresses = (await system.lookup(host)).map(({ address }) => formatAddress(address, port))
  return { addresses: [...new Set(addresses)].sort(), ttlMs: systemTtlMs }
}

/** Merges the successful results. Throws if there is no address. */
function mergeResults(answers: readonly PromiseSettledResult<LookupResult>[]): LookupResult {
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
  const addresses = [...new Set(found.flatMap((one) => one.addresses))].sort()
  if (addresses.length > 0) return { addresses, ttlMs: Math.min(...found.map(({ ttlMs }) => ttlMs)) }
  throw mostTelling(answers.flatMap((answer): unknown[] => (answer.status === 'rejected' ? [answer.reason] : [])))
}

/** A name is absent only if every lookup says so. A failed lookup says nothing about it (RFC 2308, section 7). */
function mostTelling(errors: readonly unknown[]): unknown {
  return errors.find((error) => !isAbsent(error)) ?? errors.at(-1) ?? new NitroError('NotFound', 'DNS has no address')
}

/** The addresses of a target share its weight. An address of several targets has the first of their priorities. */
function ranksOf(records: readonly Rank[], answers: readonly PromiseSettledResult<LookupResult>[]): Map<string, Rank> {
  const ranks = new Map<string, Rank>()
  for (const [at, { priority, weight }] of records.entries()) {
    const answer = answers[at]
    const addresses = answer?.status === 'fulfilled' ? answer.value.addresses : []
    for (const address of addresses) {
      const known = ranks.get(address)
      if (known !== undefined && known.priority < priority) continue
      const before = known?.priority === priority ? known.weight : 0
      ranks.set(address, { priority, weight: before + weight / addresses.length })
    }
  }
  return ranks
}
