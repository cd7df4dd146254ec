/**
 * Keeps the endpoints of a client with an identity up to date by polling the cluster's member list. Its initial
 * endpoints come from an invite or a file, which may date from when the cluster had only one member.
 *
 * A client believes the member that it is connected to. So on BFT, it never adds to endpoints that leave out some member.
 */
import { Backoff, capabilities } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import type { MemberInfo } from '../api/index.ts'
import { RemoteClient } from './client.ts'
import type { Client } from './client.ts'
import { endpointsMax } from './options.ts'
import type { ClientSettings } from './options.ts'
import type { Platform } from './platform.ts'

/** The polling interval doubles each time. Most CLI commands finish before the first poll. */
const pauseMinMs = 500
const pauseMaxMs = 30_000

/** The address in use, for comparing with those of members. Unlike `endpoint`, it is never a name of several machines. */
export function addressOf(client: Client): string {
  return client instanceof RemoteClient ? client.address : client.endpoint
}

/** Every replaced replica stays in the member table as a learner for some minutes. Its address is not worth dialing. */
export function isAbsentLearner({ role, connected }: MemberInfo): boolean {
  return role === 'learner' && !connected
}

/** Whether a client that has the `known` addresses may use this member's. One that is unconfirmed is kept, but never added. */
export function mayAdopt({ address, unconfirmed }: MemberInfo, known: readonly string[]): boolean {
  return unconfirmed !== true || known.includes(address)
}

/**
 * Returns the `given` addresses plus those of the members. If no member's address is `known` or `inUse`, the client
 * connects through a tunnel or an alias, and the members' addresses may be unreachable from here. In that case it
 * returns `known`.
 */
export function withMembers(
  given: readonly string[],
  known: readonly string[],
  members: readonly MemberInfo[],
  inUse: string,
): readonly string[] {
  const addresses = members
    .filter((one) => one.incarnation !== '' && !isAbsentLearner(one) && mayAdopt(one, known))
    .map(({ address }) => address)
  if (!addresses.some((address) => address === inUse || known.includes(address))) return known
  return [...new Set([...given, ...addresses])].slice(0, endpointsMax)
}

export class DiscoveringClient<List extends readonly Program[]> extends RemoteClient<List> {
  /** Undefined once the client is closed. */
  private pollTimer: Timer | undefined

  constructor(settings: ClientSettings, platform: Platform, programs: List | undefined) {
    // The connector reads this list at each round of dialing.
    const known = [...settings.endpoints]
    super({ ...settings, endpoints: known }, platform, programs)
    const isSelection = settings.identity?.content.endpoints.some((address) => !known.includes(address)) === true
    const backoff = new Backoff(pauseMinMs, pauseMaxMs)
    const ask = async (): Promise<void> => {
      const members = await this.admin.members().catch(() => [])
      const hello = this.connector.current?.session.remote
      const mayBeBft = hello === undefined || hello.capabilities?.includes(capabilities.bft) === true
      if (!(isSelection && mayBeBft))
        known.splice(0, known.length, ...withMembers(settings.endpoints, known, members, this.endpoint))
      if (this.pollTimer !== undefined) askLater()
    }
    const askLater = (): void => {
      this.pollTimer = settings.ports.scheduler.after(backoff.nextMs(), () => void ask())
    }
    askLater()
  }

  override close(): Promise<void> {
    this.pollTimer?.cancel()
    this.pollTimer = undefined
    return super.close()
  }
}
