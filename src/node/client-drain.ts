/**
 * Sends clients elsewhere while this member drains or lacks the baseline, by closing their connections. A client then dials
 * its other endpoints first, repeats its commands in its session, and resumes its watches.
 *
 * A client that comes back may have no other endpoint, so it is served for a while before it is sent away again.
 * Connections that only administer this member stay open.
 */
import { NitroError } from '../../base/index.ts'
import type { Replica } from '../replica/index.ts'
import { pause } from '../waiting/index.ts'
import type { ClientPort } from './client-port.ts'

/** Half the default timeout of a request, so that a client that came back by chance gets another try in time. */
const returnMs = 5_000

/** Runs until the replica ends. `clients` is the live set of connections. */
export async function drainClients(replica: Replica, clients: ReadonlySet<ClientPort>): Promise<void> {
  const { clock, scheduler } = replica.ports
  const sentAwayAtMs = new Map<string, number>()
  while (!replica.ended) {
    const refusal = refusalOf(replica)
    if (refusal === undefined) {
      sentAwayAtMs.clear()
      await replica.nextChange()
      continue
    }
    const nowMs = clock.monotonicMs()
    for (const [id, atMs] of sentAwayAtMs) if (nowMs - atMs >= returnMs) sentAwayAtMs.delete(id)
    for (const client of [...clients].filter((one) => one.usesState && !sentAwayAtMs.has(one.clientId))) {
      sentAwayAtMs.set(client.clientId, nowMs)
      client.close(refusal)
    }
    await pause(scheduler, replica.options.timing.tickMs)
  }
}

function refusalOf({ group }: Replica): NitroError | undefined {
  if (group === undefined) return undefined
  const { baseline, health } = group
  const reason = health.isDraining ? health.reason : baseline.isOverdue ? baseline.refusal?.message : undefined
  if (reason === undefined) return undefined
  // Until another member leads, the others would send the clients back here.
  if (!group.ordering.isBft && (group.isLeader || group.leaderId === 0)) return undefined
  return new NitroError('Unavailable', `${group.selfName} sends its clients to other members: ${reason}`)
}
