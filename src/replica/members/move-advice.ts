/** Says what an operator must do about a move that does not complete by itself. Without a quorum, no advice needs one. */
import type { ReplicaOptions } from '../ports/options.ts'
import type { PeerAddress } from './links.ts'

export interface MoveFacts {
  readonly settings: Pick<ReplicaOptions, 'address' | 'consensus' | 'hasPeers' | 'name' | 'peers'>
  /** This member's address in the member table. */
  readonly knownAs: string
  readonly hasMoved: boolean
  readonly hasQuorum: boolean
  readonly hasOperator: boolean
  /** The addresses that the member table lacks. */
  readonly moves: readonly PeerAddress[]
  /** The members without a link, and where they are dialed. */
  readonly missing: readonly PeerAddress[]
}

/** Returns an empty text if there is nothing to do. */
export function adviceOnMoves(facts: MoveFacts): string {
  const { settings, knownAs, hasMoved, hasQuorum, moves } = facts
  const { address, name } = settings
  const listed = settings.hasPeers ? settings.peers[name] : undefined
  if (!hasMoved && listed === address && knownAs !== address) {
    return `"member update" has moved ${name} away from ${address}: start it with --listen ${knownAs} (behind a proxy: --advertise)`
  }
  if (!hasQuorum) {
    if (moves.length > 0) return aboutMissing(facts)
    if (listed === undefined || listed === address || listed === knownAs) return ''
    return `--peers has ${listed} for ${name}, which advertises ${address}. If it has moved there, start it with --advertise ${listed}`
  }
  if (moves.length === 0) return ''
  if (settings.consensus === 'bft') return aboutSigning(facts)
  if (!hasMoved) return aboutMissing(facts)
  return `the leader has not recorded the new address of ${name}: run "nitrostate member update ${name} ${address}"`
}

function aboutMissing({ missing }: MoveFacts): string {
  if (missing.length === 0) return ''
  const places = missing.map(({ name, address }) => `${name} at ${address}`).join(', ')
  return (
    `members have moved, and these are not found: ${places}. Start each on its own data directory, ` +
    'with --peers that lists the current addresses of all members'
  )
}

function aboutSigning({ hasOperator, moves, settings }: MoveFacts): string {
  if (!hasOperator)
    return 'this cluster has no operator who could sign new addresses: always start its members with the new --peers'
  const pairs = moves.map(({ name, address }) => `${name} ${address}`).join(' ')
  return `the member table has outdated addresses: run "nitrostate member update ${pairs} --endpoints ${settings.address} --operator-key FILE"`
}
