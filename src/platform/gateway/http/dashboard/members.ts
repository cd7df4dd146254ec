/** Where links may go: the member table, as the gateway's node has it without a majority. While no node answers, the last copy counts. */
import type { MemberInfo } from '../../../../api/index.ts'
import { atMost } from '../../../../waiting/index.ts'
import type { GatewayPorts } from '../known/ports.ts'

/** The table is asked for at most so often, whatever pages do. */
const freshMs = 500
/** How long a link waits for a newer table. Pages give a link two seconds. */
const patienceMs = 250
const timeoutMs = 1_000

export class Members {
  private readonly ports: GatewayPorts
  private table: readonly MemberInfo[] | undefined
  private askedMs = -Infinity
  private asking: Promise<void> | undefined

  constructor(ports: GatewayPorts) {
    this.ports = ports
    void this.refresh()
  }

  /** The address of a member, or without a name those of all, best first. None for no such member; undefined if that is not known. */
  async addressesOf(name: string | undefined): Promise<readonly string[] | undefined> {
    const { client, scheduler } = this.ports
    await atMost(scheduler, this.table === undefined ? timeoutMs : patienceMs, this.refresh())
    const { table } = this
    if (name !== undefined) return table?.filter((one) => one.name === name).map(({ address }) => address)
    // A gateway without an identity may not read the table while permissions are in force. Its own node is a member, too.
    if (table === undefined) return client.endpoint === '' ? undefined : [client.endpoint]
    const rank = ({ leader, connected }: MemberInfo): number => (connected ? 0 : 2) + (leader ? 0 : 1)
    return table.toSorted((one, other) => rank(one) - rank(other)).map(({ address }) => address)
  }

  private refresh(): Promise<void> {
    const { client, clock } = this.ports
    if (this.asking !== undefined || clock.monotonicMs() - this.askedMs < freshMs)
      return this.asking ?? Promise.resolve()
    this.askedMs = clock.monotonicMs()
    this.asking = client.admin
      .members({ timeoutMs })
      .then((table) => {
        this.table = table
      }, ignore)
      .finally(() => (this.asking = undefined))
    return this.asking
  }
}

function ignore(): void {}
