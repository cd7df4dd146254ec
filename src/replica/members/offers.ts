/**
 * Exchanges and checks offers. A member's offer lists the program versions and flags (feature gates) that it supports.
 *
 * A member links with a peer only if the peer supports all active programs and flags. Additional ones have no effect
 * until every member offers them and the leader proposes to activate them.
 */
import { ByteWriter, NitroError, flagNumbers, isNitroError } from '../../../base/index.ts'
import {
  decodeProgramSet,
  emptyProgramSet,
  lacking,
  lastBaselineFlag,
  manifestOf,
  writeProgramSet,
} from '../../../execution/index.ts'
import type { IncludedVersion, ProgramSet } from '../../../execution/index.ts'
import type { Hello } from '../../../net/index.ts'
import { isClaimed } from './configuration.ts'
import type { Configuration, Member } from './configuration.ts'
import { decodeExtra } from './address-book.ts'
import type { Peers } from './peers.ts'
import type { MemberStatus } from './member-status.ts'
import type { ReplicaOptions } from '../ports/options.ts'

type Membership = MemberStatus & { readonly configuration: Configuration }

/** Whether a flag stays off after an update until it is needed, although every member offers it. */
export function isDeferred(flag: number): boolean {
  return flag > lastBaselineFlag
}

/** Caches decoded offers, because the leader compares them every turn while an activation is pending. */
const offerCache = new WeakMap<Hello, ProgramSet>()

/** Returns the offer in a hello; empty if it has none. */
export function offerOf(hello: Hello): ProgramSet {
  let offer = offerCache.get(hello)
  if (offer === undefined) {
    offer = readOffer(hello)
    offerCache.set(hello, offer)
  }
  return offer
}

function readOffer(hello: Hello): ProgramSet {
  try {
    return decodeProgramSet(decodeExtra(hello.extra).offer)
  } catch (error) {
    if (!isNitroError(error, 'MalformedFrame')) throw error
    return emptyProgramSet
  }
}

/**
 * Returns every member's offer, this node's first; undefined while a member is disconnected. Unclaimed slots are
 * skipped: a process that claims one later must support everything that is active by then. So must a discovered
 * replica that was given up and returns. While the baseline is off, an absent member counts as offering it.
 */
export function offersOf(
  { members }: Configuration,
  status: Pick<MemberStatus, 'selfId' | 'machine' | 'autopilot' | 'baseline'>,
  peers: Peers,
): readonly ProgramSet[] | undefined {
  const { machine, baseline } = status
  const offers = [machine?.activation.offer]
  for (const member of members) {
    if (!isAwaited(member, status)) continue
    const hello = peers.helloOf(member.id)
    offers.push(hello === undefined ? baseline.assumedOffer(member.id) : offerOf(hello))
  }
  const known = offers.filter((offer) => offer !== undefined)
  return known.length === offers.length ? known : undefined
}

/** Whether an activation needs the offer of this peer. */
function isAwaited(member: Member, { selfId, autopilot }: Pick<MemberStatus, 'selfId' | 'autopilot'>): boolean {
  return member.id !== selfId && isClaimed(member) && autopilot?.mayActivateWithout(member.id) !== true
}

/** Whether this node, or a member that it is linked with, does not have a flag. */
export function isLacking(
  flag: number,
  { members }: Configuration,
  { machine }: Pick<MemberStatus, 'machine'>,
  peers: Peers,
): boolean {
  const hellos = members.flatMap(({ id }) => peers.helloOf(id) ?? [])
  return [machine?.activation.offer, ...hellos.map(offerOf)].some((offer) => offer?.flags.includes(flag) === false)
}

/** The members that are known to lack a flag, this node included. */
export function membersLacking(
  flag: number,
  { configuration, machine, selfId }: Membership,
  peers: Peers,
): readonly Member[] {
  return configuration.members.filter(({ id }) => {
    const hello = peers.helloOf(id)
    const offer = id === selfId ? machine?.activation.offer : hello && offerOf(hello)
    return offer?.flags.includes(flag) === false
  })
}

/** The error for the first call of an included program while its flag is off. It is retryable unless a member lacks the flag. */
export function firstUseError({ name, flag }: IncludedVersion, status: Membership, peers: Peers): NitroError {
  const listed = (members: readonly Member[]): string => members.map((member) => member.name).join(', ')
  const outdated = membersLacking(flag, status, peers)
  if (outdated.length > 0) {
    const advice = 'update every member to this release first, and run it without --flags-up-to (flagsUpTo)'
    const message = `${name} is not offered by ${listed(outdated)}: ${advice}`
    return new NitroError('UnsupportedVersion', message, { details: { program: name } })
  }
  const away = status.configuration.members.filter(
    (member) => isAwaited(member, status) && peers.helloOf(member.id) === undefined,
  )
  const waiting = `the first use of ${name} waits for flag ${flag}`
  if (away.length === 0) return new NitroError('Unavailable', `${waiting} to come on`)
  const advice = `${listed(away)} ${away.length === 1 ? 'is' : 'are'} away: start or remove ${away.length === 1 ? 'it' : 'them'}`
  return new NitroError('Unavailable', `${waiting}, which takes every member, and ${advice}`)
}

/** An offer, or a change, as bytes. */
export function encodeOffer(offer: ProgramSet): Uint8Array {
  const writer = new ByteWriter(256)
  writeProgramSet(writer, offer)
  return writer.take()
}

/** The inverse of {@link encodeOffer}. Throws `MalformedFrame`. */
export function decodeOffer(bytes: Uint8Array): ProgramSet {
  return decodeProgramSet(Uint8Array.from(bytes))
}

/** This node's offer, and the compatibility check that it applies to peers. */
export class OwnOffer {
  /** The limits of this node's machine, and whether it checks programs, as one comparable text. */
  readonly machine: string
  /** This node's programs and flags, encoded. */
  readonly bytes: Uint8Array
  /** Whether this node's keys may go into the member table. An older release could not read them. */
  readonly hasKeys: boolean
  private readonly name: string

  constructor({ name, programs, flags, checkPrograms, consensus, limits }: ReplicaOptions) {
    const manifest = manifestOf(programs, limits, flags)
    this.name = name
    // Members would diverge if one of them refused a command that another accepts.
    this.machine = `machine:${manifest.machine}${checkPrograms ? ':checked' : ''}${consensus === 'bft' ? ':bft' : ''}`
    this.bytes = encodeOffer(manifest)
    this.hasKeys = manifest.flags.includes(flagNumbers.ground)
  }

  /**
   * The reason why a process can't be a member; undefined when it can. All members must apply the log alike: a member with other limits
   * would diverge, and a member that lacks a program or flag in force would halt.
   */
  check(
    name: string,
    machines: readonly string[],
    offer: ProgramSet,
    active: ProgramSet = emptyProgramSet,
  ): NitroError | undefined {
    if (!machines.includes(this.machine)) {
      const message = `${name} has other limits of the machine than ${this.name}, or checkPrograms or consensus differs`
      return new NitroError('UnsupportedVersion', message, { details: { name } })
    }
    const missing = lacking(active, offer).join(', ')
    if (missing === '') return undefined
    const message = `${name} lacks what is in force in this cluster: ${missing}; start it with the release and the programs of the other members, and without a limit on flags`
    return new NitroError('UnsupportedVersion', message, { details: { name, missing } })
  }
}
