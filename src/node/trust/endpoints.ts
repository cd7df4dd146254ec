/** The addresses and host names that a member writes into invites, identities and its own certificate. */
import { formatAddress, parseAddress } from '../../../net/index.ts'
import { isClaimed } from '../../replica/index.ts'
import type { Replica } from '../../replica/index.ts'

/** Where a client finds the cluster: at all members, this one first, or through discovery, which outlives them. */
export function clientEndpoints(replica: Replica): readonly string[] {
  const { address, group } = replica
  const { discovery } = replica.options
  const members = group?.configuration.members.filter(isClaimed) ?? []
  if (discovery === undefined) return [...new Set([address, ...members.map((member) => member.address)])]
  if (discovery.dns === undefined) return discovery.list
  // The voters' addresses serve clients that cannot resolve the name.
  const view = group?.ordering.view()
  const voters = members
    .filter((member) => replica.discovery?.confirms(member) === true)
    .filter(({ id }) => view?.configuration.confState.voters.includes(id) === true && view.connected(id))
  return [...new Set([formatAddress(discovery.dns.host, discovery.dns.port), ...voters.map((voter) => voter.address)])]
}

/** The hosts under which clients may reach this member. */
export function certifiedHosts({ address, options: { discovery } }: Replica): readonly string[] {
  const hosts = [address, ...(discovery?.list ?? [])].map((one) => parseAddress(one).host)
  if (discovery?.dns !== undefined) hosts.push(discovery.dns.host)
  return [...new Set([...hosts, 'localhost', '127.0.0.1', '::1'])]
}
