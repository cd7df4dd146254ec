/**
 * What members can run, as they tell each other: programs in all their versions, and flags.
 *
 * A member links with a peer only if the peer has all programs and flags in force. Anything that a member has beyond those has no
 * effect until every member has it and the leader proposes to switch it on.
 */
import { ByteWriter, NitroError, flagNumbers, isNitroError } from '../../../base/index.ts'
import { decodeProgramSet, emptyProgramSet, lacking, manifestOf, writeProgramSet } from '../../../execution/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'
import type { Hello } from '../../../net/index.ts'
import { isClaimed } from './configuration.ts'
import type { Configuration } from './configuration.ts'
import { decodeExtra } from './directory.ts'
import type { Peers } from './peers.ts'
import type { Standing } from './standing.ts'
import type { ReplicaOptions } from '../ports/options.ts'

/** Offers decoded from hellos, kept because the leader compares them every turn while a switch is awaited. */
const read = new WeakMap<Hello, ProgramSet>()

/** What the sender of a hello can run; empty if the hello does not say it. */
export function offerOf(hello: Hello): ProgramSet {
  let offer = read.get(hello)
  if (offer === undefined) {
    offer = readOffer(hello)
    read.set(hello, offer)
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
 * What each member can run, this node first; undefined while some member can't be asked. A place that no process has
 * claimed does not count: the process that claims it later must have everything that is active by then.
 */
export function offersOf(
  { members }: Configuration,
  { selfId, machine }: Pick<Standing, 'selfId' | 'machine'>,
  peers: Peers,
): readonly ProgramSet[] | undefined {
  const offers = [machine?.activation.offer]
  for (const member of members) {
    if (member.id === selfId || !isClaimed(member)) continue
    const hello = peers.helloOf(member.id)
    offers.push(hello === undefined ? undefined : offerOf(hello))
  }
  const known = offers.filter((offer) => offer !== undefined)
  return known.length === offers.length ? known : undefined
}

/** Whether this node, or a member that it is linked with, does not have a flag. */
export function isLacking(
  flag: number,
  { members }: Configuration,
  { machine }: Pick<Standing, 'machine'>,
  peers: Peers,
): boolean {
  const hellos = members.flatMap(({ id }) => peers.helloOf(id) ?? [])
  return [machine?.activation.offer, ...hellos.map(offerOf)].some((offer) => offer?.flags.includes(flag) === false)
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

/** What this node can run, as it tells peers, and what it requires of them. */
export class OwnOffer {
  /** The limits of this node's machine, and whether it checks programs, as one comparable text. */
  readonly machine: string
  /** This node's programs and flags, encoded. */
  readonly bytes: Uint8Array
  /** Whether the cluster may know this node by its keys: an older release could not read them. */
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
  judge(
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
    const message = `${name} lacks what is in force in this cluster: ${missing}; start it with these versions, and without a limit on flags`
    return new NitroError('UnsupportedVersion', message, { details: { name, missing } })
  }
}
