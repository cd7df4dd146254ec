/**
 * The replicated state of the cluster's certificate authority: its key, the cluster secret sealed for each member,
 * invites, certificate holders, devices and users' keys. Issued certificates are not stored, only their serial numbers.
 * Revocation covers all of a holder's certificates up to a serial number, or all certificates of one device.
 *
 * Users' keys do not depend on the authority, whose private key every member knows.
 */
import { NitroError, emptyBytes, equalBytes, fromLatin1, latin1, utf8 } from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import type {
  AdmitArgs,
  FoundArgs,
  InviteArgs,
  IssuedArgs,
  RotateArgs,
  SealArgs,
  SealedSecret,
} from '../format/trust-codec.ts'
import { counterGap } from '../format/restore-record.ts'
import { keyIdOf } from '../format/trust-review-codec.ts'
import type { ListedInvite, RedeemArgs } from '../format/trust-keys-codec.ts'
import { trustLimits } from '../format/trust-limits.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { withCertified, withCertifiedKeepingAll, withListed, withRevoked } from './holder-devices.ts'
import { decodeTrustRecord, encodeTrustRecord, trustRecordKey } from './record.ts'
import type { Authority, Device, Holder, HolderDevice, Invite, TrustRecord } from './record.ts'
import { UserKeys } from './user-keys.ts'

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
/** Honest members send no longer id of a redeemer. */
const takerBytes = 16
/** How long expired invites are kept, so that using one reports that it has expired and not that it is unknown. */
const expiredInviteRetentionMs = 7 * dayMs
/** How long a device may go unused. */
export const deviceIdleMs: number = 30 * dayMs
/** How long members may take to change the authority after an administrator has allowed it. */
const authorityChangeMs = 600_000
/** No certificate lasts longer, with a day for clocks that differ. */
const certificateMsMax = { person: 366 * dayMs, service: 8 * dayMs } as const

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
  readonly keys: UserKeys = new UserKeys()
  /** Whether a member's word must not push a device off its list. */
  keepsDevices = (): boolean => false
  /** The standing invites (see {@link isStanding}), by {@link standingId}. */
  private readonly standingInvites = new Map<string, Invite>()
  private readonly invitesByKey = new Map<string, Invite>()
  private readonly records = new HashedRecords('records of trust')
  private readonly auth: Pick<Auth, 'unsignedRole' | 'restore'>

  constructor(auth: Pick<Auth, 'unsignedRole' | 'restore'>) {
    this.auth = auth
  }

  private get areSignaturesRequired(): boolean {
    return this.auth.unsignedRole !== undefined
  }

  /** Undefined as long as there are no records: such a state is written and hashed as in releases without this program. */
  get standing(): TrustMetadata | undefined {
    if (!this.hasRecords) return undefined
    const { isRequired, serial, records } = this
    return { isRequired, serial, recordCount: records.count, recordSum: records.sum }
  }

  /**
   * Installs a new authority, and drops all certificates and sealed secrets of the previous one. It drops the invites too,
   * unless signatures are required: then no member may end an invite. Throws `SignatureRequired`.
   */
  found({ epoch, certificate, key, seals, required }: FoundArgs, { logTime }: Times): void {
    if (epoch !== (this.authority?.epoch ?? 0) + 1) return
    this.mustBeAllowedToChange(logTime)
    if (!this.areSignaturesRequired) for (const invite of this.invites.values()) this.remove({ kind: 'invite', invite })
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
   * `NotFound`, `SignatureRequired`, and `Conflict` during a rotation or if another authority came first.
   */
  rotate({ epoch, certificate, key, seals, lineage }: RotateArgs, { logTime }: Times): void {
    const present = this.mustBeFounded()
    if (present.previous !== undefined || epoch !== present.epoch + 1) throw conflict('another rotation')
    this.mustBeAllowedToChange(logTime)
    const previous = { certificate: present.certificate, key: present.key, isInUse: true }
    const own = { epoch, certificate: certificate.slice(), key: key.slice(), sinceMs: present.sinceMs }
    this.put({ kind: 'authority', authority: { ...own, lineage, previous } })
    for (const [keys, secret] of this.seals) this.remove({ kind: 'seal', keys, secret })
    this.keepSeals(seals)
  }

  /** Lets members replace or rotate the present authority for a while, although signatures are required. */
  allowAuthority(logTime: number): void {
    if (this.authority === undefined || !this.areSignaturesRequired) return
    this.put({ kind: 'authority', authority: { ...this.authority, changeUntilMs: logTime + authorityChangeMs } })
  }

  /** Another authority shuts out every client that knows the present one, so a single member must not decide on it. */
  private mustBeAllowedToChange(logTime: number): void {
    if (this.authority === undefined || !this.areSignaturesRequired) return
    if (logTime >= (this.authority.changeUntilMs ?? 0))
      throw new NitroError('SignatureRequired', 'only an administrator who signs can have the authority changed')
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

  /** Adds an invite and returns its number. Throws `LimitExceeded`, `NotFound`, `Conflict`. */
  invite({ kind, name, hash, key, uses, ttlMs, learner }: InviteArgs, { logTime, wallTime }: Times): number {
    this.mustBeFounded()
    if (key !== undefined && this.standingInvites.has(standingId(latin1(utf8(name)), key)))
      throw new NitroError('Conflict', 'another invite has this key', { details: { reason: 'the key is in use' } })
    this.removeExpired(logTime, wallTime)
    checkCount('invites', this.invites.size + 1)
    checkCount('uses', uses)
    const number = ++this.serial
    const endMs = ttlMs === 0 ? 0 : logTime + ttlMs
    const invite = { number, kind, name, hash: hash.slice(), uses, takers: [], endMs, learner, isRevoked: false }
    this.put({ kind: 'invite', invite: key === undefined ? invite : { ...invite, key: key.slice() } })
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
    if (isKeyOnly(invite)) throw invalid('unknown')
    if (this.areSignaturesRequired) throw invalid('unsigned')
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

  /**
   * Gives the invited user a key, if `signer` is the key of the invite. A repetition never brings back a key that was
   * removed. Throws `InviteInvalid`, `LimitExceeded`, `InvalidArgument`.
   */
  redeem(
    { number, key, isDevice }: RedeemArgs,
    signer: { readonly name: string; readonly publicKey: Uint8Array },
    times: Times,
  ): void {
    const invite = this.invites.get(number)
    const isSigner = invite?.key !== undefined && equalBytes(invite.key, signer.publicKey)
    if (!isSigner || latin1(utf8(invite.name)) !== signer.name) throw invalid('unknown')
    if (invite.isRevoked) throw invalid('revoked')
    if (this.isVoid(invite)) throw invalid('unsigned')
    const taker = keyIdOf(key)
    const isRepeated = invite.takers.some((one) => equalBytes(one, taker))
    if (isRepeated && !this.isKeyOf(signer.name, key)) throw invalid('used up')
    if (!isRepeated) {
      if (invite.endMs !== 0 && invite.endMs <= times.logTime) throw invalid('expired')
      if (invite.takers.length >= (invite.uses || trustLimits.uses)) throw invalid('used up')
      this.checkRoomForKey(signer.name, key)
    }
    // Anybody can name any public key, so a device that is in use stays with its user.
    const known = this.devices.get(latin1(taker))
    if (isDevice && (known === undefined || known.usedMs + deviceIdleMs <= times.logTime))
      this.addDevice(invite, latin1(taker), key, times.logTime)
    if (isRepeated) return
    this.addKey(signer.name, key, number, times)
    this.put({ kind: 'invite', invite: { ...invite, takers: [...invite.takers, taker] } })
  }

  /** Whether an invite has stopped working because signatures are required: a member has made it, or knows its hash. */
  isVoid(invite: Invite): boolean {
    return this.areSignaturesRequired && !isKeyOnly(invite)
  }

  /** Whether this key may sign for a user, whose name is given as the latin1 of its bytes. */
  isKeyOf(user: string, key: Uint8Array): boolean {
    if (this.keys.find(user, key) !== undefined) return true
    const invite = this.standingInvites.get(standingId(user, key))
    return invite !== undefined && !invite.isRevoked && !this.isVoid(invite)
  }

  /** Whether this is the key of an invite that can be redeemed. No command depends on it. */
  isKeyOfOpenInvite(key: Uint8Array, logTime: number): boolean {
    const invite = this.invitesByKey.get(latin1(key))
    return invite !== undefined && stateOf(invite, logTime) === 'open'
  }

  /** Gives a user a key, unless the user has it. Throws `LimitExceeded`. */
  addKey(user: string, key: Uint8Array, invite: number, { wallTime }: Times): void {
    if (this.keys.find(user, key) !== undefined) return
    this.checkRoomForKey(user, key)
    this.put({ kind: 'userKey', userKey: { user, key: key.slice(), invite, addedMs: wallTime } })
  }

  private checkRoomForKey(user: string, key: Uint8Array): void {
    if (this.keys.find(user, key) !== undefined) return
    checkCount('keysOfUser', this.keys.countOf(user) + 1)
    checkCount('userKeys', this.keys.size + 1)
  }

  /** Takes a key from a user, and with it the device that logs in by it. Throws `NotFound`. */
  removeKey(user: string, key: Uint8Array): void {
    const userKey = this.keys.find(user, key)
    if (userKey === undefined) throw new NitroError('NotFound', 'the user has no such key')
    this.remove({ kind: 'userKey', userKey })
    const device = this.devices.get(latin1(keyIdOf(key)))
    if (device !== undefined && latin1(utf8(device.user)) === user) this.remove({ kind: 'device', device })
  }

  removeKeysOf(user: string): void {
    for (const userKey of this.keys.of(user)) this.remove({ kind: 'userKey', userKey })
  }

  /** Removes the keys of all users, and revokes the invites that could give one. */
  revokeAllKeys(): void {
    for (const user of this.keys.users) this.removeKeysOf(user)
    for (const invite of this.invites.values())
      if (invite.key !== undefined && !invite.isRevoked) this.put({ kind: 'invite', invite: revoked(invite) })
  }

  /** The invites that only their keys can redeem, and that are neither revoked nor used up. */
  keyOnlyInvites(): readonly (Invite & { readonly key: Uint8Array })[] {
    return this.sortedInvites()
      .filter(isKeyOnly)
      .filter(({ isRevoked, uses, takers }) => !isRevoked && (uses === 0 || takers.length < uses))
  }

  listInvites(logTime: number): readonly ListedInvite[] {
    return this.sortedInvites().map((invite) => {
      const { number, kind, name, uses, takers } = invite
      const state = stateOf(invite, logTime)
      return {
        number,
        kind,
        name,
        uses,
        used: takers.length,
        state: state === 'open' && this.isVoid(invite) ? 'revoked' : state,
      }
    })
  }

  /** Stored invites are loaded in the order of their keys, which puts 10 before 2. */
  private sortedInvites(): readonly Invite[] {
    return [...this.invites.values()].sort((a, b) => a.number - b.number)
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

  /** Whether a certificate was revoked. `device` is the device that it states, if any. */
  isRevoked(holder: string, serial: number, device: number = serial): boolean {
    return serial <= (this.holders.get(holder)?.revoked ?? 0) || this.isDeviceRevoked(holder, device)
  }

  isDeviceRevoked(holder: string, device: number): boolean {
    return this.holders.get(holder)?.devices?.some(({ number, isRevoked }) => isRevoked && number === device) === true
  }

  /** The device that has redeemed an invite before, for example with a request whose answer was lost. */
  deviceOfTaker(invite: number, taker: Uint8Array): HolderDevice | undefined {
    const devices = this.holders.get(`user/${this.invites.get(invite)?.name}`)?.devices
    return devices?.find((one) => one.invite === invite && equalBytes(one.taker, taker))
  }

  /** Records that a person's device has got a certificate, or has shown one. No effect for other holders. */
  certified(
    name: string,
    { number, endMs, invite = 0, taker = emptyBytes }: Pick<HolderDevice, 'number' | 'endMs'> & Partial<HolderDevice>,
    { wallTime }: Times,
  ): void {
    const holder = this.holders.get(name)
    if (holder === undefined || !isPerson(name)) return
    const device = { number, invite, taker: taker.slice(0, takerBytes), addedMs: wallTime, endMs, isRevoked: false }
    const { devices: listed = [] } = holder
    const devices = this.keepsDevices()
      ? withCertifiedKeepingAll(listed, device, wallTime, this.keys.of(latin1(utf8(name.slice('user/'.length)))))
      : withCertified(listed, device, wallTime)
    this.put({ kind: 'holder', holder: { ...holder, devices } })
  }

  /** Records that a device with certificates has a user's key, unless another one has it. */
  bindKey(user: string, key: Uint8Array, device: number): void {
    const userKey = this.keys.find(user, key)
    if (userKey !== undefined && userKey.device === undefined)
      this.put({ kind: 'userKey', userKey: { ...userKey, device } })
  }

  /** Revokes the certificates and keys of one device. Throws `NotFound`, `LimitExceeded`. */
  revokeCertified(user: string, number: number): void {
    const holder = this.holders.get(`user/${user}`)
    if (holder === undefined) throw new NitroError('NotFound', 'the user has no such device')
    const listed = holder.devices ?? []
    const devices = withRevoked(this.isSkipped(number) ? withListed(listed, number) : listed, number, holder.endMs)
    this.put({ kind: 'holder', holder: { ...holder, devices } })
    for (const one of this.keys.of(latin1(utf8(user)))) if (one.device === number) this.removeKey(one.user, one.key)
  }

  /** Removes a device that logs in by its key, and takes that key from its user. */
  removeDevice(device: Device): void {
    const userKey = this.keys.find(latin1(utf8(device.user)), device.key)
    if (userKey !== undefined) this.remove({ kind: 'userKey', userKey })
    this.remove({ kind: 'device', device })
  }

  /** Whether a restore has skipped this serial number, so that the original may have given it out. */
  isSkipped(serial: number): boolean {
    const [after, upTo] = this.auth.restore?.skippedSerials ?? [0, 0]
    return serial > after && serial <= upTo
  }

  /** Whether a serial number is further ahead than a member lags, so that a later restore has given it out. Needs flag 18. */
  isOfLaterRestore(serial: number): boolean {
    return this.auth.restore?.isPending !== true && serial > this.serial + counterGap / 2
  }

  /**
   * Prepares a revocation in a restored cluster. The original may have certified the holder at any time since the backup, so
   * its record must exist, and last as long as such a certificate.
   */
  coverUnknownCertificates(name: string, { wallTime }: Times): void {
    if (this.auth.restore === undefined || this.authority === undefined) return
    const holder = this.holders.get(name) ?? { name, serial: 0, endMs: 0, revoked: 0 }
    const endMs = Math.max(holder.endMs, wallTime + certificateMsMax[isPerson(name) ? 'person' : 'service'])
    this.put({ kind: 'holder', holder: { ...holder, endMs } })
  }

  /** Revokes all certificates, invites, devices and keys of a holder. */
  revoke(name: string): void {
    const holder = this.holders.get(name)
    if (holder !== undefined) {
      const { devices: _, ...rest } = holder
      this.put({ kind: 'holder', holder: { ...rest, revoked: this.serial } })
    }
    const user = name.replace(/^user\//, '')
    for (const invite of this.invites.values()) {
      if (invite.kind !== 'member' && invite.name === user) this.put({ kind: 'invite', invite: revoked(invite) })
    }
    for (const device of [...this.devices.values()]) if (device.user === user) this.remove({ kind: 'device', device })
    this.removeKeysOf(latin1(utf8(user)))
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
    else if (record.kind === 'invite') this.keepInvite(record.invite)
    else if (record.kind === 'userKey') this.keys.add(record.userKey)
    else if (record.kind === 'holder') this.holders.set(record.holder.name, record.holder)
    else this.devices.set(record.device.id, record.device)
  }

  private keepInvite(invite: Invite): void {
    this.invites.set(invite.number, invite)
    if (invite.key !== undefined) this.invitesByKey.set(latin1(invite.key), invite)
    if (isStanding(invite)) this.standingInvites.set(standingId(latin1(utf8(invite.name)), invite.key), invite)
  }

  private dropInvite(invite: Invite): void {
    this.invites.delete(invite.number)
    if (invite.key !== undefined) this.invitesByKey.delete(latin1(invite.key))
    if (isStanding(invite)) this.standingInvites.delete(standingId(latin1(utf8(invite.name)), invite.key))
  }

  private remove(record: TrustRecord): void {
    this.version++
    if (record.kind === 'seal') this.seals.delete(record.keys)
    else if (record.kind === 'invite') this.dropInvite(record.invite)
    else if (record.kind === 'userKey') this.keys.delete(record.userKey)
    else if (record.kind === 'holder') this.holders.delete(record.holder.name)
    else if (record.kind === 'device') this.devices.delete(record.device.id)
    this.records.delete(trustRecordKey(record))
  }

  /** The public keys of the members that hold the secret. */
  get sealedFor(): readonly Uint8Array[] {
    return [...this.seals.keys()].map((keys) => fromLatin1(keys))
  }
}

/** Services get a certificate at each start, so their devices are not listed. */
export function isPerson(holder: string): boolean {
  return /^user\/[^/]+$/.test(holder)
}

function isKeyOnly(invite: Invite): invite is Invite & { readonly key: Uint8Array } {
  return invite.key !== undefined && invite.hash.length === 0
}

/**
 * Whether an invite admits a service any number of times, for ever. Its own key then signs for the service, because a
 * new key for each start of a process would fill the state.
 */
function isStanding(invite: Invite): invite is Invite & { readonly key: Uint8Array } {
  return invite.key !== undefined && invite.kind === 'service' && invite.uses === 0 && invite.endMs === 0
}

function standingId(user: string, key: Uint8Array): string {
  return latin1(key) + user
}

function stateOf({ isRevoked, endMs, uses, takers }: Invite, logTime: number): ListedInvite['state'] {
  if (isRevoked) return 'revoked'
  if (endMs !== 0 && endMs <= logTime) return 'expired'
  return uses > 0 && takers.length >= uses ? 'used up' : 'open'
}

function revoked(invite: Invite): Invite {
  return { ...invite, isRevoked: true }
}

/** The beginning of the day: a device that is used all the time changes its record once a day. */
function dayOf(logTime: number): number {
  return logTime - (logTime % dayMs)
}

function invalid(reason: 'unknown' | 'revoked' | 'expired' | 'used up' | 'unsigned'): NitroError {
  return new NitroError('InviteInvalid', `the invite is ${reason}`, { details: { reason } })
}

function conflict(reason: 'another rotation' | 'another authority' | 'outstanding' | 'not switched'): NitroError {
  return new NitroError('Conflict', `the step of the rotation is refused: ${reason}`, { details: { reason } })
}

function checkCount(name: keyof typeof trustLimits, count: number): void {
  const limit = trustLimits[name]
  if (count > limit) throw new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}
