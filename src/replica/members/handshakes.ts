/**
 * What this node says of itself when it meets another process, and whom it accepts as a peer. What a hello tells beside that, the facts of
 * founding or the member table, is taken up here, too.
 */
import {
  NitroError,
  capabilities,
  emptyBytes,
  equalBytes,
  fromHex,
  hex,
  isNitroError,
  messageOf,
} from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'
import { linkMessage, protocolVersions, refusalMessage, verifyPeer } from '../../../net/index.ts'
import type { Hello, LinkSecurity, OtherEnd } from '../../../net/index.ts'
import type { Identity } from '../../storage/index.ts'
import { decodeFacts, encodeFacts } from './bootstrap.ts'
import type { BootstrapFacts } from './bootstrap.ts'
import type { CutOff } from './cut-off.ts'
import { decodeExtra, decodeTable, encodeExtra } from './directory.ts'
import type { Directory } from './directory.ts'
import type { Bootstrap } from './formation.ts'
import type { PeerChannel } from './links.ts'
import { memberByName } from './configuration.ts'
import { judgeMember } from './membership.ts'
import { offerOf } from './offers.ts'
import type { OwnOffer } from './offers.ts'
import type { ReplicaOptions } from '../ports/options.ts'

/** How this node proves itself on encrypted links, and what it asks of others. */
export interface LinkProofs {
  readonly sign: (message: Uint8Array) => Uint8Array
  readonly verify: (publicKeys: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean
  /** What founders show each other; undefined if there is no founding secret. */
  readonly founding: (message: Uint8Array) => Uint8Array | undefined
  /** Whether plain links are refused. */
  readonly mustEncrypt: () => boolean
}

export interface HandshakeOptions {
  readonly settings: ReplicaOptions
  readonly startId: Uint8Array
  readonly own: OwnOffer
  readonly identity: () => Identity
  /** This node's public keys; undefined while it does not offer the flag that brings them. */
  readonly keys: () => Uint8Array | undefined
  readonly proofs: LinkProofs
  /** The programs and flags in force; undefined while this node has no state. */
  readonly active: () => ProgramSet | undefined
  /** A peer told a newer member table, which is in the directory already. */
  readonly tableHeard: () => void
  readonly cutOff: CutOff
  readonly logger: Logger
}

export class Handshakes {
  /** The founding of a cluster, while it is under way. */
  bootstrap: Bootstrap | undefined
  /** The address book, from the moment at which this node is a member. */
  directory: Directory | undefined
  readonly cutOff: CutOff
  private readonly options: HandshakeOptions
  /** A newcomer that asks again and again is logged once. */
  private lastRefusal = ''

  constructor(options: HandshakeOptions) {
    this.options = options
    this.cutOff = options.cutOff
  }

  /** What this node knows of the founding of its cluster. */
  facts(): BootstrapFacts {
    if (this.bootstrap !== undefined && this.directory === undefined) return this.bootstrap.current
    const { identity, settings } = this.options
    const { name, incarnation, stage, bootstrap } = identity()
    return { name, incarnation, address: settings.address, stage, peers: '', founders: bootstrap ?? [] }
  }

  /** The hello for a link that this node has dialed, or has accepted. */
  hello(channel: PeerChannel | 'client', security?: LinkSecurity, hasDialed = true): Hello {
    const hello = this.plainHello(channel)
    if (security === undefined) return hello
    const { proofs } = this.options
    const message = linkMessage({ hello, security, hasDialed })
    const foundingProof = this.directory === undefined ? proofs.founding(message) : undefined
    return { ...hello, signature: proofs.sign(message), ...(foundingProof === undefined ? {} : { foundingProof }) }
  }

  private plainHello(channel: PeerChannel | 'client'): Hello {
    const { own, settings, startId } = this.options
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
      address: settings.address,
      formatMin: 1,
      formatMax: 1,
      flags: [own.machine],
      extra: encodeExtra(encodeFacts(this.facts()), this.directory, own.bytes),
      ...(keys === undefined ? {} : { keys }),
      capabilities: [
        capabilities.ownerLogin,
        settings.consensus === 'bft' ? capabilities.bft : capabilities.rooms,
        capabilities.errorMessages,
      ],
    }
  }

  /** Decides whether a peer may be linked with; an error refuses it. */
  judge(other: OtherEnd): NitroError | undefined {
    const { hello: theirs } = other
    const { name } = this.options.identity()
    const wrong = verifyPeer(this.plainHello('control'), theirs) ?? this.cutOff.refusal(theirs.name)
    if (wrong !== undefined) return wrong
    if (theirs.name === name) return new NitroError('DuplicateName', `two processes call themselves ${name}`)
    if (other.security === undefined && this.options.proofs.mustEncrypt()) {
      return new NitroError('EncryptionRequired', `${theirs.name} uses plain text, which ${name} does not take`)
    }
    const unable = this.judgeOffer(theirs.name, theirs.flags, offerOf(theirs))
    if (unable !== undefined) return unable
    return this.directory === undefined ? this.judgeWhileForming(other) : this.judgeByTable(this.directory, other)
  }

  private judgeByTable(directory: Directory, other: OtherEnd): NitroError | undefined {
    const { hello: theirs, security } = other
    const known = memberByName(directory.configuration, theirs.name)?.keys
    const isProven = security !== undefined && known !== undefined && this.hasSigned(known, other)
    const mustProve = security !== undefined && (known !== undefined || this.options.proofs.mustEncrypt())
    // The table decides whom this node trusts, so it may come only from a peer that this node trusts already.
    if (isProven || !mustProve) this.hearTable(directory, theirs)
    const wrong = judgeMember(directory.configuration, theirs.name, theirs.incarnation, theirs.keys)
    if (wrong !== undefined || isProven || !mustProve) return wrong
    const why =
      'it lacks the keys that this cluster knows, or somebody stands between the two; compare its address in "nitrostate member list"'
    return new NitroError('CertificateInvalid', `${theirs.name} does not prove who it is: ${why}`)
  }

  private hasSigned(keys: Uint8Array, other: OtherEnd): boolean {
    return this.options.proofs.verify(keys, linkMessage(other), other.hello.signature ?? emptyBytes)
  }

  /** Whether a node that this one asks, as clients do, is a member; an error says why it is not asked. Plain links prove nothing. */
  judgeAsked(other: OtherEnd): NitroError | undefined {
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

  /** Whether a member has refused this node, and not somebody else at its address. A node without a member table can't tell. */
  believes({ code, details }: NitroError, security: LinkSecurity | undefined): boolean {
    const { directory } = this
    if (security === undefined || directory === undefined) return true
    const proof = typeof details['proof'] === 'string' ? fromHex(details['proof']) : undefined
    if (proof === undefined) return false
    const message = refusalMessage(security, code)
    const { verify } = this.options.proofs
    return directory.configuration.members.some(({ keys }) => keys !== undefined && verify(keys, message, proof))
  }

  /** Decides whether a process has the limits, programs and flags that a member needs at this moment; an error refuses it. */
  judgeOffer(name: string, machines: readonly string[], offer: ProgramSet): NitroError | undefined {
    return this.options.own.judge(name, machines, offer, this.options.active())
  }

  /** As {@link judgeOffer}, for a process that asks to join: it may end before it has a link that would log the refusal. */
  judgeNewcomer(name: string, machines: readonly string[], offer: ProgramSet): NitroError | undefined {
    const unable = this.judgeOffer(name, machines, offer)
    if (unable === undefined || unable.message === this.lastRefusal) return unable
    this.lastRefusal = unable.message
    this.options.logger.warn({ peer: name, code: unable.code, reason: unable.message }, 'refused a newcomer')
    return unable
  }

  /** Takes the member table that a peer of this cluster told, since the peer's table may be newer. */
  private hearTable(directory: Directory, theirs: Hello): void {
    // Where members may lie, one alone is not believed who the others are.
    if (this.options.settings.consensus === 'bft') return
    try {
      const table = decodeTable(decodeExtra(theirs.extra).table)
      if (table !== undefined && directory.heard(table)) this.options.tableHeard()
    } catch (error) {
      if (!isNitroError(error)) throw error
      this.options.logger.warn({ peer: theirs.name, code: error.code }, 'unreadable member table in a hello')
    }
  }

  private judgeWhileForming(other: OtherEnd): NitroError | undefined {
    const { hello: theirs } = other
    const { join, name, peers } = this.options.settings
    // A founder that has formed the cluster without this node shows no founding secret any more. It is known by its keys.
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
      this.bootstrap?.met(theirs.name, theirs.keys)
      this.bootstrap?.hear(decodeFacts(decodeExtra(theirs.extra).facts))
      return undefined
    } catch (error) {
      return isNitroError(error) ? error : new NitroError('MalformedFrame', messageOf(error))
    }
  }
}
