/**
 * Session affinity for websites that are run with `--sticky`. A cookie names the visitor's instance. Callers without a
 * valid one, such as Socket.IO's client for Node, are assigned by rendezvous hashing of their address. Neither needs
 * state, so all gateways choose alike.
 */
import type { IncomingMessage } from 'node:http'
import { hash128, hashText, utf8 } from '../../../../../base/index.ts'
import { headerOf, isEncrypted, remoteOf } from '../../../service/gateway.ts'
import type { InstanceReport, KnownService } from '../catalog/service.ts'
import { forwardedFor } from './headers.ts'
import { isNavigation } from './request.ts'

interface Candidate {
  readonly affinityId: string
}

const digest = (text: string): string => hashText(hash128(utf8(text))).slice(0, 16)

/** The cookie's value for an instance. It survives a restart of the runner, and does not show the host's name. */
export function affinityIdOf({ host, instance, release }: InstanceReport): string {
  return digest(`${host}/${instance}/${release}`)
}

/** The affinity of one request. */
export class Affinity {
  private readonly request: IncomingMessage
  private readonly isBehindProxy: boolean
  private readonly isCrossSite: boolean
  /** Each website has its own name, since those without a domain share their cookies. */
  private readonly cookieName: string
  private readonly pinnedId: string | undefined

  constructor(request: IncomingMessage, { namespace, name, wanted }: KnownService, isBehindProxy: boolean) {
    this.request = request
    this.isBehindProxy = isBehindProxy
    this.isCrossSite = wanted?.crossSite === true
    this.cookieName = `nitrostate.${namespace}.${name}`
    const cookies = request.headers.cookie?.split(';').map((pair) => pair.trim().split('='))
    this.pinnedId = cookies?.find(([one]) => one === this.cookieName)?.[1]
  }

  /** Returns undefined if any instance will do. */
  choose<T extends Candidate>(from: readonly T[]): T | undefined {
    // A browser that opens its first page will keep the cookie, so visitors behind one address can be spread.
    if (this.pinnedId === undefined && isNavigation(this.request)) return undefined
    return from.find(({ affinityId }) => affinityId === this.pinnedId) ?? this.byAddress(from)
  }

  private byAddress<T extends Candidate>(from: readonly T[]): T | undefined {
    const { request, isBehindProxy } = this
    const [first = ''] = forwardedFor(
      remoteOf(request.socket),
      headerOf(request, 'x-forwarded-for'),
      isBehindProxy,
    ).split(',')
    // Some proxies add the caller's port, which changes with each connection.
    const address = first.replace(/^([\d.]+|\[.*\]):\d+$/, '$1')
    const scored = from.map((candidate) => ({ candidate, score: digest(`${address} ${candidate.affinityId}`) }))
    return scored.sort((a, b) => (a.score < b.score ? 1 : -1))[0]?.candidate
  }

  /** The headers to add to the answer of `chosen`. A visitor whose instance is only out of reach keeps the cookie. */
  answerHeaders(chosen: Candidate, all: readonly Candidate[]): readonly string[] {
    const { request, isBehindProxy } = this
    if (all.some(({ affinityId }) => affinityId === this.pinnedId)) return []
    const isSecure = isEncrypted(request) || (isBehindProxy && headerOf(request, 'x-forwarded-proto') === 'https')
    // Browsers accept `SameSite=None` only with `Secure`.
    const scope = `SameSite=${isSecure && this.isCrossSite ? 'None' : 'Lax'}${isSecure ? '; Secure' : ''}`
    return ['Set-Cookie', `${this.cookieName}=${chosen.affinityId}; Path=/; HttpOnly; ${scope}`]
  }
}
