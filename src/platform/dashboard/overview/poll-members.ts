/**
 * Polls the status of each member directly, for the dashboard's Overview page. This needs neither a quorum nor a login.
 */
import { systemClock } from '../../../../base/index.ts'
import { checkedStatus } from '../../../api/codec.ts'
import type { MemberInfo, NodeStatus } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import { pause } from '../components/live.ts'
import type { Feed } from '../components/live.ts'
import { connectViaGateway } from '../session/connection.ts'
import { clusterAfter } from './cluster-status.ts'
import type { Cluster } from './cluster-status.ts'

const everyMs = 2000
const timeoutMs = 1500

/** Shows the cluster every two seconds, until the feed ends. */
export async function pollMembers(client: Client, { signal, show }: Feed<Cluster>): Promise<void> {
  const links = new Map<string, Client>()
  const drop = (name: string): void => {
    void links.get(name)?.close()
    links.delete(name)
  }
  const statusOf = async ({ name }: MemberInfo): Promise<(readonly [string, NodeStatus])[]> => {
    try {
      // Replace a lost connection: a new attempt fails at once, whereas waiting for a reconnect would take the whole
      // timeout.
      if (links.get(name)?.endpoint === '') drop(name)
      const own = links.get(name) ?? (await connectViaGateway({ signal, connectTimeoutMs: timeoutMs }, name))
      links.set(name, own)
      return [[name, checkedStatus(await own.admin.status({ timeoutMs, signal }))]]
    } catch {
      return []
    }
  }
  let cluster: Cluster | undefined
  while (!signal.aborted) {
    const rest = pause(everyMs, signal)
    const table = await client.admin.members({ timeoutMs, signal }).catch(() => undefined)
    const members = table ?? cluster?.members ?? []
    const statuses = new Map((await Promise.all(members.map(statusOf))).flat())
    for (const name of links.keys()) if (!members.some((one) => one.name === name)) drop(name)
    const now = clusterAfter(cluster, { at: systemClock.wallMs(), table, statuses })
    cluster = now
    show(() => now)
    await rest
  }
  for (const name of links.keys()) drop(name)
}
