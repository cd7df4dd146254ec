/**
 * The handshake between members: builds this node's hello, and authenticates a peer's hello and decides whether to
 * accept it. Also processes the bootstrap facts and the member table that a hello carries.
 */
import {
  ByteWriter,
  NitroError,
  capabilities,
  emptyBytes,
  equalBytes,
  flagNumbers,
  fromHex,
  hex,
  isNitroError,
  messageOf,
  retiredCapabilities,
  version,
} from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { readLeasesFlag, signedCommandsFlag } from '../../../execution/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'
import { linkMessage, protocolVersions, refusalMessage, verifyPeer } from '../../../net/index.ts'
import type { Hello, LinkSecurity, OtherEnd } from '../../../net/index.ts'
import type { Identity } from '../../disk/index.ts'
import { oldMemberRefusal, oldestRelease } from '../../wire/index.ts'
import { decodeFacts, encodeFacts } from './bootstrap.ts'
import type { BootstrapFacts } from './bootstrap.ts'
import type { PeerBans } from './peer-bans.ts'
import { decodeExtra, decodeTable, encodeExtra } from './address-book.ts'
import type { AddressBook } from './address-book.ts'
import type { Bootstrap } from './formation.ts'
import type { KeyProofs } from './key-proofs.ts'
import type { PeerChannel } from './links.ts'
import { isClaimed, memberByName } from './configuration.ts'
import { checkMember } from './membership.ts'
import { offerOf } from './offers.ts'
import type { OwnOffer } from './offers.ts'
import type { ReplicaOptions } from '../ports/options.ts'

/** The signing and verification that authenticate members on encrypted links. */
export interface LinkProofs {
  readonly sign: (message: Uint8Array) => Uint8Array
  readonly verify: (publicKeys: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean
  /** Computes the proof that a founder knows the founding secret; undefined if there is no secret. */
  readonly founding: (message: Uint8Array) => Uint8Array | undefined
  /** Whether plain links are refused. */
  readonly mustEncrypt: () => boolean
}

export interface HandshakeOptions {
  readonly settings: ReplicaOptions
  readonly startId: Uint8Array
  readonly own: OwnOffer
  readonly identity: () => Identity
  /** Where others reach this node. */
  readonly address: () => string
  /** This node's public keys; undefined if it does not offer the flag that enables member keys. */
  readonly keys: () => Uint8Array | undefined
  readonly proofs: LinkProofs
  /** Set on a BFT member that offers to prove its key on plain links. */
  readonly keyProofs?: KeyProofs | undefined
  /** The programs and flags in force; undefined while this node has no state. */
  readonly active: () => ProgramSet | undefined
  /** Called after a peer's newer member table was stored in the address book. */
  readonly tableHeard: () => void
  /** Whether this member's address counts before that of a peer's member table. */
  readonly announcesAddress?: () => boolean
  /** The hello of a peer, while both links to the peer are up. */
  readonly linkedAs?: (name: string) => Hello | undefined
  /** Whether `discover` has not shown the sender of a hello to be of this replica's environment. */
  readonly isStranger?: (other: OtherEnd, expectedAddress: string | undefined) => boolean
  /** Called when a peer is refused because its release is too old. */
  readonly foundTooOld?: (name: string) => void
  readonly bans: PeerBans
  readonly logger: Logger
}

export class Handshakes {
  /** Set while the cluster is being founded. */
  bootstrap: Bootstrap | undefined
  /** The address book, from the moment at which this node is a member. */
  directory: AddressBook | undefined
  readonly bans: PeerBans
  private readonly options: HandshakeOptions
  /** Avoids logging the same refusal each time a joining node retries. */
  private lastRefusal = ''

  constructor(options: HandshakeOptions) {
    this.options = options
    this.bans = options.bans
  }

  /** What this node knows of the founding of its cluster. */
  facts(): BootstrapFacts {
    if (this.bootstrap !== undefined && this.directory === undefined) return this.bootstrap.current
    const { address, identity } = this.options
    const { name, incarnation, stage, bootstrap } = identity()
    return { name, incarnation, address: address(), stage, peers: '', founders: bootstrap ?? [] }
  }

  /** The hello for a link that this node has dialed, or has accepted. */
  hello(channel: PeerChannel | 'client', security?: LinkSecurity, hasDialed = true): Hello {
    const hello = this.plainHello(channel)
    const { keyProofs, proofs } = this.options
    if (security === undefined)
      return keyProofs === undefined || channel === 'client' ? hello : keyProofs.challenge(hello)
    const message = linkMessage({ hello, security, hasDialed })
    const foundingProof = this.directory === undefined ? proofs.founding(message) : undefined
    return { ...hello, signature: proofs.sign(message), ...(foundingProof === undefined ? {} : { foundingProof }) }
  }

  /**
   * The hello for a link to a peer. It says whom it means: another member that has taken over the address would otherwise
   * accept the link, and drop the good one that it has.
   */
  helloTo(peer: string, channel: PeerChannel, security: LinkSecurity | undefined): Hello {
    const hello = this.hello(channel, security)
    const callee = this.directory && memberByName(this.directory.configuration, peer)?.incarnation
    if (callee === undefined) return hello
    if (!this.signsAddresses(security)) return { ...hello, callee }
    return { ...hello, callee, signature: this.options.proofs.sign(addressMessage(hello, callee)) }
  }

  /** A plain BFT link proves its keys only after the handshake, and a probe never does. */
  private signsAddresses(security: LinkSecurity | undefined): boolean {
    return security === undefined && this.options.settings.consensus === 'bft'
  }

  /** Whether the address in an accepted hello comes from the member that it names, and not from a Byzantine one. */
  provesAddress({ hello, security }: OtherEnd): boolean {
    if (!this.signsAddresses(security)) return true
    const keys = this.directory && memberByName(this.directory.configuration, hello.name)?.keys
    const message = addressMessage(hello, this.options.identity().incarnation)
    return (
      keys !== undefined && hello.signature !== undefined && this.options.proofs.verify(keys, message, hello.signature)
    )
  }

  private plainHello(channel: PeerChannel | 'client'): Hello {
    const { own, startId } = this.options
    const { clusterId, name, incarnation } = this.options.identity()
    const keys = channel === 'client' ? undefined : this.options.keys()
    return {
      protocolMin: protocolVersions.min,
      protocolMax: protocolVersions.max,
      role: channel === 'client' ? 'client' : 'peer',
      channel,
      clusterId: clusterId ?? emptyBytes,
      name,
      incarnation,
      startId,
      address: this.options.address(),
      formatMin: 1,
      formatMax: 1,
      flags: [own.machine],
      extra: encodeExtra(encodeFacts(this.facts()), this.directory, own.bytes),
      ...(keys === undefined ? {} : { keys }),
      capabilities: this.capabilities(),
      release: version,
    }
  }

  /** A member has every capability of its release, except for those that depend on a condition here. */
  private capabilities(): number[] {
    const { announcesAddress, proofs, settings } = this.options
    const conditions = new Map<number, boolean>([
      [capabilities.bft, settings.consensus === 'bft'],
      [capabilities.discovery, settings.discovery !== undefined],
      [capabilities.requiresTls, settings.consensus === 'bft' && proofs.mustEncrypt()],
      [capabilities.announcesAddress, announcesAddress?.() === true],
      [capabilities.readLeases, settings.flags?.includes(readLeasesFlag) !== false],
      [capabilities.signedFrames, settings.flags?.includes(signedCommandsFlag) === true],
    ])
    const own = Object.values(capabilities).filter((one) => conditions.get(one) ?? true)
    return [...retiredCapabilities, ...own].toSorted((a, b) => a - b)
  }

  /** Decides whether to accept a link with a peer. Returns an error to refuse it. */
  checkPeer(other: OtherEnd): NitroError | undefined {
    const { hello: theirs } = other
    const { name } = this.options.identity()
    if (this.isMeantForAnother(theirs)) return new NitroError('Unavailable', `this address now belongs to ${name}`)
    const wrong = verifyPeer(this.plainHello('control'), theirs) ?? this.bans.refusal(theirs.name)
    if (wrong !== undefined) return wrong
    if (theirs.name === name) return new NitroError('DuplicateName', `two processes call themselves ${name}`)
    const old = this.checkRelease(other)
    if (old !== undefined) return old
    if (other.security === undefined && this.options.proofs.mustEncrypt()) {
      return new NitroError('EncryptionRequired', `${theirs.name} uses plain text, which ${name} does not take`)
    }
    const unable = this.checkOffer(theirs.name, theirs.flags, offerOf(theirs))
    const { release = oldestRelease } = theirs
    if (unable !== undefined)
      return release === version
        ? unable
        : withNote(unable, `${theirs.name} runs ${release}, and ${name} runs ${version}`)
    return this.directory === undefined ? this.checkWhileForming(other) : this.checkByTable(this.directory, other)
  }

  /** Refuses a peer of a release that is too old. That counts against the member only if no impostor can have said it. */
  checkRelease(other: OtherEnd): NitroError | undefined {
    const refusal = oldMemberRefusal(other.hello)
    if (refusal !== undefined && this.isFromMember(other)) this.options.foundTooOld?.(other.hello.name)
    return refusal
  }

  /** Plain text proves nothing, so it counts only where it is accepted, or from a member that has no keys to prove. */
  private isFromMember(other: OtherEnd): boolean {
    const { name, incarnation } = other.hello
    const member = this.directory && memberByName(this.directory.configuration, name)
    if (member === undefined || !equalBytes(member.incarnation, incarnation)) return false
    if (other.security !== undefined) return this.checkCallee(other) === undefined
    return member.keys === undefined || !this.options.proofs.mustEncrypt()
  }

  /** Without discovery, a process that was started in place of the callee must go on to learn why it is no member. */
  private isMeantForAnother({ callee, capabilities: theirs = [] }: Hello): boolean {
    if (callee === undefined || equalBytes(callee, this.options.identity().incarnation)) return false
    if (this.options.settings.discovery !== undefined || theirs.includes(capabilities.discovery)) return true
    const members = this.directory?.configuration.members ?? []
    return members.some((member) => isClaimed(member) && equalBytes(member.incarnation, callee))
  }

  /**
   * Refuses a second process of a member that is linked, if it runs at another address: its data directory is a copy. If
   * the first process has died instead, the heartbeats of its links reveal that within seconds. Between two replicas with
   * `discover`, their environments decide instead.
   */
  private checkForCopy(directory: AddressBook, theirs: Hello): NitroError | undefined {
    const { linkedAs, settings } = this.options
    const areDiscovered = settings.discovery !== undefined && theirs.capabilities?.includes(capabilities.discovery)
    const linked = areDiscovered === true ? undefined : linkedAs?.(theirs.name)
    if (linked === undefined) return undefined
    if (linked.address === theirs.address || !equalBytes(linked.incarnation, theirs.incarnation)) return undefined
    const member = memberByName(directory.configuration, theirs.name)
    if (member === undefined || directory.addressOf(member) === theirs.address) return undefined
    const why = `${theirs.name} already runs at ${linked.address}; a copy of its data directory must not be started`
    return new NitroError('DuplicateName', why)
  }

  private checkByTable(directory: AddressBook, other: OtherEnd): NitroError | undefined {
    const { hello: theirs, security } = other
    const copy = this.checkForCopy(directory, theirs)
    if (copy !== undefined) return copy
    if (this.options.isStranger?.(other, memberByName(directory.configuration, theirs.name)?.address) === true)
      return strangerRefusal(theirs)
    const known = memberByName(directory.configuration, theirs.name)?.keys
    const isProven = security !== undefined && known !== undefined && this.hasSigned(known, other)
    const mustProve = security !== undefined && (known !== undefined || this.options.proofs.mustEncrypt())
    // The table decides whom this node trusts, so it may come only from a peer that this node trusts already.
    if (isProven || !mustProve) this.adoptTable(directory, theirs)
    const wrong = checkMember(directory.configuration, theirs.name, theirs.incarnation, theirs.keys)
    if (security === undefined) return wrong ?? this.options.keyProofs?.check(other)
    if (wrong !== undefined || isProven || !mustProve) return wrong
    const why =
      'it lacks the keys that this cluster knows, or somebody stands between the two; compare its address in "nitrostate member list"'
    return new NitroError('CertificateInvalid', `${theirs.name} does not prove who it is: ${why}`)
  }

  private hasSigned(keys: Uint8Array, other: OtherEnd): boolean {
    return this.options.proofs.verify(keys, linkMessage(other), other.hello.signature ?? emptyBytes)
  }

  /**
   * Verifies that a node which this one calls as a client is a member. Returns an error if it is not. Plain-text links
   * can't be verified, and pass.
   */
  checkCallee(other: OtherEnd): NitroError | undefined {
    const known = this.directory && memberByName(this.directory.configuration, other.hello.name)?.keys
    if (other.security === undefined || (known === undefined && !this.options.proofs.mustEncrypt())) return undefined
    if (known !== undefined && this.hasSigned(known, other)) return undefined
    return new NitroError('CertificateInvalid', `${other.hello.name} does not prove that it is a member`)
  }

  /** Adds to a refusal the proof that it comes from this member. */
  refusal(error: NitroError, security: LinkSecurity | undefined): NitroError {
    if (security === undefined) return error
    const { code, message, details } = error
    const proof = hex(this.options.proofs.sign(refusalMessage(security, code)))
    return new NitroError(code, message, { details: { ...details, proof } })
  }

  /**
   * Whether a refusal was signed by a member, and not by an impostor at its address. A node without a member table
   * can't check, and returns true. On BFT only the dialed `peer` counts, or one member could refuse in the name of several.
   */
  isAuthenticRefusal({ code, details }: NitroError, security: LinkSecurity | undefined, peer?: string): boolean {
    const { directory } = this
    if (security === undefined || directory === undefined) return true
    const proof = typeof details['proof'] === 'string' ? fromHex(details['proof']) : undefined
    if (proof === undefined) return false
    const message = refusalMessage(security, code)
    const { verify } = this.options.proofs
    const isBft = this.options.settings.consensus === 'bft'
    const signers = directory.configuration.members.filter(({ name }) => !isBft || name === peer)
    return signers.some(({ keys }) => keys !== undefined && verify(keys, message, proof))
  }

  /** Decides whether a process has the limits, programs and flags that a member needs at this moment; an error refuses it. */
  checkOffer(name: string, machines: readonly string[], offer: ProgramSet): NitroError | undefined {
    return this.options.own.check(name, machines, offer, this.options.active())
  }

  /**
   * Like {@link checkOffer}, but logs the refusal, because a joining process may exit before it has a link that would
   * log it.
   */
  checkNewcomer(name: string, machines: readonly string[], offer: ProgramSet): NitroError | undefined {
    let unable = this.checkOffer(name, machines, offer)
    // A request to join names no release, but an old one lacks the flags that came later.
    if (unable !== undefined && !offer.flags.includes(flagNumbers.jobOptions))
      unable = withNote(unable, `if it runs a release before ${oldestRelease}, upgrade it to ${version}`)
    if (unable === undefined || unable.message === this.lastRefusal) return unable
    this.lastRefusal = unable.message
    this.options.logger.warn({ peer: name, code: unable.code, reason: unable.message }, 'refused a newcomer')
    return unable
  }

  /** Adopts the member table in a peer's hello, if it is newer. */
  private adoptTable(directory: AddressBook, theirs: Hello): void {
    // With BFT, one peer's claim about the membership can't be trusted.
    if (this.options.settings.consensus === 'bft') return
    try {
      const table = decodeTable(decodeExtra(theirs.extra).table)
      if (table !== undefined && directory.adoptIfNewer(table)) this.options.tableHeard()
    } catch (error) {
      if (!isNitroError(error)) throw error
      this.options.logger.warn({ peer: theirs.name, code: error.code }, 'unreadable member table in a hello')
    }
  }

  private checkWhileForming(other: OtherEnd): NitroError | undefined {
    const { hello: theirs } = other
    const { discovery, join, name, peers } = this.options.settings
    if (discovery !== undefined) return new NitroError('NotBootstrapped', `${name} is no member yet`)
    // A founder that finished forming before this node no longer sends a founding proof. Its keys identify it instead.
    const known = this.bootstrap?.current.founders.find((founder) => founder.name === theirs.name)?.keys
    const isFounder = other.security !== undefined && known !== undefined && this.hasSigned(known, other)
    const expected = isFounder ? undefined : other.security && this.options.proofs.founding(linkMessage(other))
    if (expected !== undefined && !equalBytes(expected, theirs.foundingProof ?? emptyBytes)) {
      return new NitroError('CertificateInvalid', `${theirs.name} has another founding secret than ${name}`)
    }
    if (!Object.hasOwn(peers, theirs.name) && join.length === 0) {
      return new NitroError('MemberUnknown', `${theirs.name} is not among the peers of ${name}`)
    }
    try {
      this.bootstrap?.recordKeys(theirs.name, theirs.keys)
      this.bootstrap?.receive(decodeFacts(decodeExtra(theirs.extra).facts))
      return undefined
    } catch (error) {
      return isNitroError(error) ? error : new NitroError('MalformedFrame', messageOf(error))
    }
  }
}

function withNote({ code, details, message }: NitroError, note: string): NitroError {
  return new NitroError(code, `${message}; ${note}`, { details })
}

/** A replica with `discover` gets the reason from its own inquiry. Any other logs only a permanent refusal. */
function strangerRefusal({ address, capabilities: theirs, name }: Hello): NitroError {
  if (theirs?.includes(capabilities.discovery) === true)
    return new NitroError('Unavailable', `${name} is not known to share discover and joinSecret`)
  const advice = `If it has moved, run "nitrostate member update". If it is a copy, give it a cluster of its own with "nitrostate member recover"`
  return new NitroError(
    'DuplicateName',
    `${name} advertises ${address}, and has not answered at its known address. ${advice}`,
  )
}

/** Returns the bytes by which a member tells `callee` its address. They name the callee, so that it can't pass them on. */
function addressMessage({ clusterId, incarnation, address }: Hello, callee: Uint8Array): Uint8Array {
  const writer = new ByteWriter(256)
  writer.string('nitrostate address')
  writer.blob(clusterId)
  writer.blob(incarnation)
  writer.blob(callee)
  writer.string(address)
  return writer.take()
}
