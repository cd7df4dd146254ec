/** The options with which a replica is opened. `option-table.ts` checks single options, and this file the rules between them. */
import { fromHex } from '../../../base/index.ts'
import { flagsUpTo, manifestOf } from '../../../execution/index.ts'
import type { Program } from '../../../execution/index.ts'
import { parseAddress } from '../../../net/index.ts'
import { isMemberName } from '../../proofs/index.ts'
import { bad } from './discovery-options.ts'
import type { DiscoveryOptions } from './discovery-options.ts'
import type { MemberOptions } from './option-table.ts'
import { defaultSizes, defaultTiming } from './ports.ts'
import type { ReplicaSizes, ReplicaTiming } from './ports.ts'

/** The part of an invite that a joining node presents to the cluster. */
export interface InviteProof {
  readonly number: number
  readonly secret: Uint8Array
}

/** The complete options of a replica. */
export interface ReplicaOptions extends MemberOptions {
  readonly name: string
  /** The directory of log, state and identity; a path of the Files and Kv ports. */
  readonly dataDir: string
  /** `host:port` at which peers and clients reach this node: the bound address, unless another one is advertised. */
  readonly address: string
  /** Founding members by name, this one included. */
  readonly peers: Readonly<Record<string, string>>
  /** Whether `peers` was given. Its default is this node alone. */
  readonly hasPeers?: boolean | undefined
  /** Addresses of a running cluster to join; empty to form one. */
  readonly join: readonly string[]
  /** The credentials of this node, if it joins with an invite. */
  readonly invite?: InviteProof | undefined
  /** The shared secret with which founders authenticate each other on encrypted links, if any. */
  readonly foundingSecret?: Uint8Array | undefined
  /** Set if this replica finds its peers by itself. */
  readonly discovery?: DiscoveryOptions | undefined
  /** The role that a joining node asks for. */
  readonly target: 'voter' | 'learner'
  /** The public key of the operator who may change the members of a BFT cluster, 32 bytes. */
  readonly operator: Uint8Array | undefined
  readonly programs: readonly Program[]
  /** Numbers of the flags that this node can run; undefined for all flags that the release knows. */
  readonly flags: readonly number[] | undefined
  /** Whether the data ends with the process, so that nothing is ever replayed. */
  readonly isInMemory?: boolean | undefined
  readonly timing: ReplicaTiming
  readonly sizes: ReplicaSizes
}

/** The parts of {@link ReplicaOptions} that have defaults. */
export interface ReplicaSettings extends MemberOptions {
  readonly name: string
  readonly dataDir: string
  readonly address: string
  readonly peers?: Readonly<Record<string, string>> | undefined
  readonly join?: readonly string[] | undefined
  readonly invite?: InviteProof | undefined
  readonly foundingSecret?: Uint8Array | undefined
  readonly discovery?: DiscoveryOptions | undefined
  /** In hexadecimal digits. */
  readonly operator?: string | undefined
  readonly programs?: readonly Program[] | undefined
  readonly flags?: readonly number[] | undefined
  readonly isInMemory?: boolean | undefined
  readonly timing?: Partial<ReplicaTiming> | undefined
  readonly sizes?: Partial<ReplicaSizes> | undefined
}

/** Fills in defaults. Throws `InvalidArgument`. */
export function resolveOptions(settings: ReplicaSettings): ReplicaOptions {
  const { name, address, discovery } = settings
  const peers = settings.peers ?? {}
  const join = settings.join ?? []
  if (!isMemberName(name))
    bad('name', `${JSON.stringify(name)} is not 1 to 63 letters, digits, dots, dashes or underscores`)
  if (join.length > 0 && Object.keys(peers).length > 0) {
    bad('join', 'give either peers (to form a cluster) or join (to enter one), not both')
  }
  for (const [peer, at] of Object.entries(peers)) {
    if (!isMemberName(peer)) bad('peers', `${JSON.stringify(peer)} is not a name`)
    parseAddress(at)
  }
  for (const at of join) parseAddress(at)
  if (settings.consensus === 'bft') checkFounders(Object.keys(peers).length)
  if (Object.keys(peers).length > 0 && !Object.hasOwn(peers, name)) {
    bad('peers', `${name} itself is missing; peers lists every founding member: ${Object.keys(peers).join(', ')}`)
  }
  if (new Set(Object.values(peers)).size < Object.keys(peers).length) bad('peers', 'two members have the same address')
  const timing = { ...defaultTiming, ...settings.timing }
  const sizes = { ...defaultSizes, ...settings.sizes }
  if (!(timing.tickMs >= 1 && timing.tickMs <= 10_000)) bad('tickMs', 'must be 1 to 10,000 milliseconds')
  if (!(Number.isInteger(timing.electionTicks) && timing.electionTicks >= 3)) bad('electionTicks', 'must be 3 or more')
  const { streamSizes, backlogFloors, ...numbers } = sizes
  for (const [key, value] of Object.entries({ ...numbers, ...streamSizes, ...backlogFloors })) {
    if (!(value >= 1)) bad(key, 'must be a positive number')
  }
  if (sizes.logSegmentBytes % 512 !== 0 || sizes.logSegmentBytes < 1024) {
    bad('logSegmentBytes', 'must be a multiple of 512 from 1,024 on')
  }
  // Refused here, before a directory is locked.
  const programs = (settings.programs ?? []).filter((program) => program?.isDeployed !== true)
  manifestOf(programs, settings.limits)
  return {
    ...settings,
    peers: Object.keys(peers).length > 0 || join.length > 0 || discovery !== undefined ? peers : { [name]: address },
    hasPeers: Object.keys(peers).length > 0,
    join,
    target: settings.learner ? 'learner' : 'voter',
    operator: operatorKey(settings),
    programs,
    flags: settings.flags ?? flagsUpTo(Infinity, settings.consensus),
    timing,
    sizes,
  }
}

function operatorKey({ consensus, join = [], operator }: ReplicaSettings): Uint8Array | undefined {
  if (operator === undefined) {
    if (consensus === 'bft' && join.length > 0)
      bad('operator', "is missing: by the operator's public key, a new member knows that it joins the right cluster")
    return undefined
  }
  if (consensus !== 'bft') bad('operator', 'only a BFT cluster has an operator whose key changes the members')
  const key = /^\s*[0-9a-f]{64}\s*$/i.test(operator) ? fromHex(operator.trim()) : undefined
  return key ?? bad('operator', 'must be the 64 hexadecimal digits that "nitrostate trust operator-key" prints')
}

function checkFounders(members: number): void {
  if (members === 2 || members === 3)
    bad('peers', `${members} members can't tolerate a Byzantine member: BFT needs four, or one for trying`)
}
