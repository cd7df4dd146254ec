/** Maps domain names to the websites that the HTTP gateway serves under them. */
import { isIP } from 'node:net'
import type { KnownService } from './service.ts'

export class Domains {
  /** Names of the gateway itself, which no service can take. */
  private readonly own: ReadonlySet<string>
  /** The services that claim each domain, oldest first. */
  private readonly claims = new Map<string, readonly KnownService[]>()

  constructor(own: ReadonlySet<string>) {
    this.own = own
  }

  get isEmpty(): boolean {
    return this.claims.size === 0
  }

  /**
   * Returns the service for a lowercase host name. The oldest claim wins, so a new service cannot take over a domain.
   */
  at(host: string): KnownService | undefined {
    return this.claims.get(host)?.[0]
  }

  changed(before: KnownService | undefined, now: KnownService | undefined): void {
    const old = this.domainOf(before)
    const fresh = this.domainOf(now)
    if (old !== undefined) {
      const others = this.claims.get(old)?.filter((one) => one !== before) ?? []
      if (others.length === 0) this.claims.delete(old)
      else this.claims.set(old, others)
    }
    if (fresh === undefined || now === undefined) return
    const all = [...(this.claims.get(fresh) ?? []), now]
    this.claims.set(
      fresh,
      all.sort((one, other) => (one.wanted?.revision ?? 0) - (other.wanted?.revision ?? 0)),
    )
  }

  private domainOf(service: KnownService | undefined): string | undefined {
    const domain = service?.kind === 'port' ? service.wanted?.domain?.toLowerCase() : undefined
    return domain === undefined || domain === 'localhost' || isIP(domain) !== 0 || this.own.has(domain)
      ? undefined
      : domain
  }
}
