/**
 * The replicated state of the cluster's certificate authority: its key, the cluster secret sealed for each member,
 * invites, certificate holders and devices. Issued certificates are not stored, only their serial numbers. Revocation
 * covers all of a holder's certificates up to a serial number.
 */
import { NitroError, equalBytes, fromLatin1, latin1 } from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import type {
  AdmitArgs,
  FoundArgs,
  InviteArgs,
  IssuedArgs,
  RotateArgs,
  SealArgs,
  SealedSecret,
} from '../format/trust-codec.ts'
import { trustLimits } from '../format/trust-limits.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { decodeTrustRecord, encodeTrustRecord, trustRecordKey } from './record.ts'
import type { Authority, Device, Holder, Invite, TrustRecord } from './record.ts'

/** The part of the trust state that is kept in the metadata. */
export interface TrustMetadata {
  readonly isRequired: boolean
  readonly serial: number
  readonly recordCount: number
  readonly recordSum: Hash128
}

/** The times of the entry that is applied. */
export interface Times {
  readonly logTime: number
  readonly wallTime: number
}

const dayMs = 86_400_000
/** How long expired invites are kept, so that using one reports that it has expired and not that it is unknown. */
const expiredInviteRetentionMs = 7 * dayMs
/** How long a device may go unused. */
export const deviceIdleMs: number = 30 * dayMs

/** The trust state of a machine. */
export class Trust {
  authority: Authority | undefined
  /** Whether the members refuse plain text. */
  isRequired = false
  /** The last serial number assigned to a certificate or an invite. */
  serial = 0
  /** Increases with every change. Local to this node. */
  version = 0
  /** What has been written since billing last reset this. */
  writtenBytes = 0
  /** The cluster secret, encrypted for a member, by the latin1 of its public keys. */
  readonly seals = new Map<string, Uint8Array>()
  readonly invites = new Map<number, Invite>()
  readonly holders = new Map<string, Holder>()
  readonly devices = new Map<string, Device>()
  private readonly records = new HashedRecords('records of trust')

  /** Undefined as long as there is no authority: such a state is written and hashed as in releases without this program. */
  get standing(): TrustMetadata | undefined {
    if (this.authority === undefined) return undefined
    const { isRequired, serial, records } = this
    return { isRequired, serial, recordCount: records.count, recordSum: records.sum }
  }

  /** Installs a new authority, and drops all invites, certificates and sealed secrets of the previous one. */
  found({ epoch, certificate, key, seals, required }: FoundArgs, { logTime }: Times): void {
    if (epoch !== (this.authority?.epoch ?? 0) + 1) return
    for (const invite of this.invites.values()) this.remove({ kind: 'invite', invite })
    for (const holder of this.holders.values()) this.remove({ kind: 'holder', holder })
    for (const [keys, secret] of this.seals) this.remove({ kind: 'seal', keys, secret })
    const sinceMs = this.authority?.sinceMs ?? logTime
    this.authority = { epoch, certificate: certificate.slice(), key: key.slice(), sinceMs }
    this.put({ kind: 'authority', authority: this.authority })
    this.keepSeals(seals)
    this.isRequired = required
  }

  /**
   * Begins a rotation: installs a new authority and secret, and keeps the present authority in use beside it. Throws
   * `NotFound`, and `Conflict` during a rotation or if another authority came first.
   */
  rotate({ epoch, certificate, key, seals, lineage }: RotateArgs): void {
    const present = this.mustBeFounded()
    if (present.previous !== undefined || epoch !== present.epoch + 1) throw conflict('another rotation')
    const previous = { certificate: present.certificate, key: present.key, isInUse: true }
    const own = { epoch, certificate: certificate.slice(), key: key.slice(), sinceMs: present.sinceMs }
    this.put({ kind: 'authority', authority: { ...own, lineage, previous } })
    for (const [keys, secret] of this.seals) this.remove({ kind: 'seal', keys, secret })
    this.keepSeals(seals)
  }

  /** Notes that a holder has stored a certificate of the new authority. No effect outside that rotation. */
  renewed(epoch: number, name: string): void {
    const holder = this.holders.get(name)
    if (holder === undefined || this.authority?.previous === undefined || epoch !== this.authority.epoch) return
    this.put({ kind: 'holder', holder: { ...holder, renewedEpoch: epoch } })
  }

  /** The holders of valid certificates that have not renewed in the present rotation, sorted by name. */
  outstanding(wallTime: number): readonly Holder[] {
    if (this.authority?.previous === undefined) return []
    const { epoch } = this.authority
    return [...this.holders.values()]
      .filter((one) => one.renewedEpoch !== epoch && one.serial > one.revoked && one.endMs >= wallTime)
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Puts the new authority into use. It may be repeated. Throws `Conflict`, unless forced also while holders are outstanding. */
  switch(epoch: number, isForced: boolean, { wallTime }: Times): void {
    const { previous, ...authority } = this.mustBeOfEpoch(epoch)
    if (previous?.isInUse !== true) return
    if (!isForced && this.outstanding(wallTime).length > 0) throw conflict('outstanding')
    this.put({ kind: 'authority', authority: { ...authority, previous: { ...previous, isInUse: false } } })
  }

  /** Ends a rotation: the previous authority is not trusted any more. It may be repeated. Throws `Conflict` before the switch. */
  retire(epoch: number): void {
    const { previous, ...authority } = this.mustBeOfEpoch(epoch)
    if (previous?.isInUse === true) throw conflict('not switched')
    if (previous !== undefined) this.put({ kind: 'authority', authority })
  }

  private mustBeOfEpoch(epoch: number): Authority {
    const authority = this.mustBeFounded()
    if (authority.epoch !== epoch) throw conflict('another authority')
    return authority
  }

  /** Stores the sealed secret for additional members. No effect if it belongs to an earlier authority. */
  seal({ epoch, seals }: SealArgs): void {
    if (epoch === this.authority?.epoch) this.keepSeals(seals)
  }

  private keepSeals(seals: readonly SealedSecret[]): void {
    for (const { keys, secret } of seals) {
      const name = latin1(keys)
      if (secret.length > 0) this.put({ kind: 'seal', keys: name, secret: secret.slice() })
      else if (this.seals.has(name)) this.remove({ kind: 'seal', keys: name, secret })
    }
  }

  /** Adds an invite and returns its number. Throws `LimitExceeded`, `NotFound`. */
  invite({ kind, name, hash, uses, ttlMs, learner }: InviteArgs, { logTime, wallTime }: Times): number {
    this.mustBeFounded()
    this.removeExpired(logTime, wallTime)
    checkCount('invites', this.invites.size + 1)
    checkCount('uses', uses)
    const number = ++this.serial
    const endMs = ttlMs === 0 ? 0 : logTime + ttlMs
    const invite = { number, kind, name, hash: hash.slice(), uses, takers: [], endMs, learner, isRevoked: false }
    this.put({ kind: 'invite', invite })
    return number
  }

  private removeExpired(logTime: number, wallTime: number): void {
    for (const invite of [...this.invites.values()]) {
      if (invite.endMs !== 0 && invite.endMs + expiredInviteRetentionMs < logTime)
        this.remove({ kind: 'invite', invite })
    }
    for (const holder of [...this.holders.values()]) {
      if (holder.endMs + dayMs < wallTime) this.remove({ kind: 'holder', holder })
    }
    for (const device of [...this.devices.values()]) {
      if (device.usedMs + deviceIdleMs < logTime) this.remove({ kind: 'device', device })
    }
  }

  /** Redeems an invite. Throws `InviteInvalid`, and `LimitExceeded` for devices. */
  admit({ number, hash, taker, endMs, device }: AdmitArgs, { logTime }: Times): Invite & { readonly serial: number } {
    const invite = this.invites.get(number)
    if (invite === undefined || !equalBytes(invite.hash, hash)) throw invalid('unknown')
    if (invite.isRevoked) throw invalid('revoked')
    let isNew = false
    if (invite.uses === 0 || !invite.takers.some((one) => equalBytes(one, taker))) {
      if (invite.endMs !== 0 && invite.endMs <= logTime) throw invalid('expired')
      if (invite.uses > 0 && invite.takers.length >= invite.uses) throw invalid('used up')
      isNew = invite.uses > 0
    }
    // Add the device first, so that a refusal does not consume a use of the invite.
    if (device.length > 0) this.addDevice(invite, latin1(taker), device, logTime)
    if (isNew) this.put({ kind: 'invite', invite: { ...invite, takers: [...invite.takers, taker.slice()] } })
    const holder = `user/${invite.name}`
    return { ...invite, serial: endMs === 0 ? 0 : this.issued({ holder, basis: 0, endMs }) }
  }

  private addDevice({ kind, name: user }: Invite, id: string, key: Uint8Array, logTime: number): void {
    if (kind !== 'user') throw new NitroError('InvalidArgument', 'only the invite of a user can register a device')
    if (!this.devices.has(id)) checkCount('devices', this.devices.size + 1)
    this.put({ kind: 'device', device: { id, user, key: key.slice(), usedMs: dayOf(logTime) } })
  }

  /** Notes that a device was used. */
  used(id: string, { logTime }: Times): void {
    const device = this.devices.get(id)
    if (device !== undefined) this.put({ kind: 'device', device: { ...device, usedMs: dayOf(logTime) } })
  }

  /**
   * Assigns a serial number to a certificate. Throws `CertificateRevoked` if the certificate that it replaces is
   * revoked.
   */
  issued({ holder: name, basis, endMs }: IssuedArgs): number {
    this.mustBeFounded()
    const holder = this.holders.get(name)
    if (basis > 0 && this.isRevoked(name, basis)) throw new NitroError('CertificateRevoked', `${name} was revoked`)
    const serial = ++this.serial
    const revoked = holder?.revoked ?? 0
    this.put({
      kind: 'holder',
      holder: { ...holder, name, serial, endMs: Math.max(holder?.endMs ?? 0, endMs), revoked },
    })
    return serial
  }

  /** Whether a certificate was revoked. */
  isRevoked(holder: string, serial: number): boolean {
    return serial <= (this.holders.get(holder)?.revoked ?? 0)
  }

  /** Revokes all certificates, invites and devices of a holder. */
  revoke(name: string): void {
    const holder = this.holders.get(name)
    if (holder !== undefined) this.put({ kind: 'holder', holder: { ...holder, revoked: this.serial } })
    const user = name.replace(/^user\//, '')
    for (const invite of this.invites.values()) {
      if (invite.kind !== 'member' && invite.name === user) this.put({ kind: 'invite', invite: revoked(invite) })
    }
    for (const device of [...this.devices.values()]) if (device.user === user) this.remove({ kind: 'device', device })
  }

  /** Throws `NotFound`. */
  revokeInvite(number: number): void {
    const invite = this.invites.get(number)
    if (invite === undefined) throw new NitroError('NotFound', `there is no invite ${number}`)
    this.put({ kind: 'invite', invite: revoked(invite) })
  }

  /** Throws `NotFound` without an authority. */
  require(isRequired: boolean): void {
    this.mustBeFounded()
    this.isRequired = isRequired
    this.version++
  }

  private mustBeFounded(): Authority {
    if (this.authority === undefined) throw new NitroError('NotFound', 'the cluster has no authority yet')
    return this.authority
  }

  /** Whether any trust record is stored. */
  get hasRecords(): boolean {
    return this.records.count > 0
  }

  /** Returns the database writes for all changes since the last call. */
  changes(): KvChange[] {
    return this.records.seal()
  }

  /** Loads a stored record. Throws `StateDamaged`, `UnsupportedFormat`. */
  load(key: Uint8Array, value: Uint8Array): void {
    this.keep(decodeTrustRecord(latin1(key), this.records.load(key, value)))
  }

  /** Verifies the loaded records against the metadata and restores its fields. Throws `StateDamaged`. */
  finishLoad(metadata: TrustMetadata | undefined): void {
    this.records.check(metadata?.recordCount ?? 0, metadata?.recordSum)
    if (metadata === undefined) return
    this.isRequired = metadata.isRequired
    this.serial = metadata.serial
  }

  private put(record: TrustRecord): void {
    // Encoding refuses a record that is too large, which must then not stay in memory either.
    const content = encodeTrustRecord(record)
    this.writtenBytes += content.length
    this.version++
    this.keep(record)
    this.records.put(trustRecordKey(record), content)
  }

  private keep(record: TrustRecord): void {
    if (record.kind === 'authority') this.authority = record.authority
    else if (record.kind === 'seal') this.seals.set(record.keys, record.secret)
    else if (record.kind === 'invite') this.invites.set(record.invite.number, record.invite)
    else if (record.kind === 'holder') this.holders.set(record.holder.name, record.holder)
    else this.devices.set(record.device.id, record.device)
  }

  private remove(record: TrustRecord): void {
    this.version++
    if (record.kind === 'seal') this.seals.delete(record.keys)
    else if (record.kind === 'invite') this.invites.delete(record.invite.number)
    else if (record.kind === 'holder') this.holders.delete(record.holder.name)
    else if (record.kind === 'device') this.devices.delete(record.device.id)
    this.records.delete(trustRecordKey(record))
  }

  /** The public keys of the members that hold the secret. */
  get sealedFor(): readonly Uint8Array[] {
    return [...this.seals.keys()].map((keys) => fromLatin1(keys))
  }
}

function revoked(invite: Invite): Invite {
  return { ...invite, isRevoked: true }
}

/** The beginning of the day: a device that is used all the time changes its record once a day. */
function dayOf(logTime: number): number {
  return logTime - (logTime % dayMs)
}

function invalid(reason: 'unknown' | 'revoked' | 'expired' | 'used up'): NitroError {
  return new NitroError('InviteInvalid', `the invite is ${reason}`, { details: { reason } })
}

function conflict(reason: 'another rotation' | 'another authority' | 'outstanding' | 'not switched'): NitroError {
  return new NitroError('Conflict', `the step of the rotation is refused: ${reason}`, { details: { reason } })
}

function checkCount(name: keyof typeof trustLimits, count: number): void {
  const limit = trustLimits[name]
  if (count > limit) throw new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}
