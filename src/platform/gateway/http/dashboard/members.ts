/**
 * Caches the member table, to choose the members to which the gateway proxies dashboard connections. Reading it needs
 * no quorum. While no node answers, the last copy is used.
 */
import type { MemberInfo } from '../../../../api/index.ts'
import { atMost } from '../../../../waiting/index.ts'
import type { GatewayPorts } from '../catalog/ports.ts'

/** The minimum time between two reads of the table. */
const freshMs = 500
/** How long a new connection waits for a refresh. The browser client gives up after two seconds. */
const refreshWaitMs = 250
const timeoutMs = 1_000

export class MemberCache {
  private readonly ports: GatewayPorts
  private table: readonly MemberInfo[] | undefined
  private askedMs = -Infinity
  private refreshing: Promise<void> | undefined

  constructor(ports: GatewayPorts) {
    this.ports = ports
    void this.refresh()
  }

  /**
   * Returns the named member's address or, without a name, all addresses, best first. Empty if there is no such member;
   * undefined if the table is unknown.
   */
  async addressesOf(name: string | undefined): Promise<readonly string[] | undefined> {
    const { client, scheduler } = this.ports
    await atMost(scheduler, this.table === undefined ? timeoutMs : refreshWaitMs, this.refresh())
    const { table } = this
    if (name !== undefined) return table?.filter((one) => one.name === name).map(({ address }) => address)
    // A gateway without an identity may not read the table while authentication is enabled. Fall back to the node that
    // it is connected to.
    if (table === undefined) return client.endpoint === '' ? undefined : [client.endpoint]
    const rank = ({ leader, connected }: MemberInfo): number => (connected ? 0 : 2) + (leader ? 0 : 1)
    return table.toSorted((one, other) => rank(one) - rank(other)).map(({ address }) => address)
  }

  private refresh(): Promise<void> {
    const { client, clock } = this.ports
    if (this.refreshing !== undefined || clock.monotonicMs() - this.askedMs < freshMs)
      return this.refreshing ?? Promise.resolve()
    this.askedMs = clock.monotonicMs()
    this.refreshing = client.admin
      .members({ timeoutMs })
      .then((table) => {
        this.table = table
      }, ignore)
      .finally(() => (this.refreshing = undefined))
    return this.refreshing
  }
}

function ignore(): void {}
