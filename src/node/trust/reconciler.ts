/**
 * A member's background loop for certificates. It creates the cluster's certificate authority when one is needed, gives
 * each member an encrypted copy of the cluster secret, and renews this member's certificate.
 */
import { capabilities, concatBytes, equalBytes, latin1, messageOf, trustPurposes } from '../../../base/index.ts'
import type { Certificates, Files, Logger, Scheduler } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { isLoopback, isWildcard, parseAddress } from '../../../net/index.ts'
import type { Credentials } from '../../../net/index.ts'
import { isClaimed } from '../../replica/index.ts'
import type { Configuration, Group, Replica } from '../../replica/index.ts'
import { type NextStep, TaskLoop, type Wait, pause } from '../../waiting/index.ts'
import { certificateInUse } from './authority.ts'
import type { Authority } from './authority.ts'
import type { NodeEncryption } from './encryption.ts'
import { certifiedHosts } from './endpoints.ts'
import type { ClusterSecret } from './secret.ts'

export interface TrustReconcilerOptions {
  readonly replica: Replica
  readonly authority: Authority
  readonly encryption: NodeEncryption
  readonly certificates: Certificates
  readonly scheduler: Scheduler
  readonly files: Files
  readonly logger: Logger
  readonly wallMs: () => number
  /** Changes the address of this member in the member table. */
  readonly move: (address: string) => Promise<void>
  /** Ends the connections of everybody whose certificate was revoked. */
  readonly review: () => void
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** The lifetime of a member's certificate. */
const memberTtlMs = 30 * dayMs
const intervalMs = 10_000
const afterFailureMs = 200
/** Keeps a command small, however many copies a Byzantine member has written for strangers. */
const deletionsMax = 64
const ticketKeysBytes = 48
/** Where `snapshot restore --keys` leaves the secret, sealed for this member. */
export const restoredSecretName = 'secret'

/** This member's current certificate. */
interface MemberCertificate extends Credentials {
  /** The certificate of its authority. */
  readonly issuer: Uint8Array
  /** The address of the member when it was issued. A discovered replica may learn its address later. */
  readonly address: string
  readonly endMs: number
  /** When it was issued. It is renewed at `renewMs`, halfway through its lifetime. */
  readonly madeMs: number
  readonly renewMs: number
}

export class TrustReconciler {
  private readonly options: TrustReconcilerOptions
  private readonly loop: TaskLoop
  private readonly repairs: TaskLoop
  private own: MemberCertificate | undefined
  private shown = ''
  private isAlone = false
  private warnedEpoch = 0

  constructor(options: TrustReconcilerOptions) {
    this.options = options
    const { logger, replica, scheduler } = options
    const hasEnded = (): boolean => replica.ended
    const failed = (error: unknown): Wait => {
      logger.debug({ reason: messageOf(error) }, 'certificate maintenance failed and will be retried')
      return { ms: afterFailureMs }
    }
    this.loop = new TaskLoop(scheduler, { step: () => this.attempt(), failed, hasEnded })
    this.repairs = new TaskLoop(scheduler, { step: () => this.repairCopies(), failed, hasEnded })
  }

  /** Runs until the replica has ended. */
  run(): Promise<void> {
    this.loop.start()
    return this.loop.idle
  }

  private async attempt(): Promise<Wait> {
    const { encryption, replica, wallMs } = this.options
    // A change during the step must not be missed.
    const wakeOn = replica.nextChange()
    try {
      await this.step()
      const untilRenewalMs = this.own === undefined ? Infinity : Math.max(1, this.own.renewMs - wallMs())
      return { ms: Math.min(intervalMs, untilRenewalMs), wakeOn }
    } finally {
      encryption.firstAttemptDone()
    }
  }

  private async step(): Promise<void> {
    const { authority, encryption, replica, review } = this.options
    const { group } = replica
    const machine = group?.machine
    if (group === undefined || machine === undefined) return
    encryption.pinned = undefined
    await this.updateAddress(group.configuration)
    if (machine.trust.authority === undefined) {
      const { beginsEncrypted, signsLogins } = encryption
      if (!group.isLeader || group.baseline.isHolding) return
      if (beginsEncrypted && this.isEncryptionIntended(group))
        await authority.found({ required: true, permissions: true })
      else if (signsLogins && machine.auth.enabled) await authority.found({ required: false, permissions: false })
      return
    }
    encryption.endPlain()
    review()
    const secret = authority.secret()
    if (group.ordering.isBft) return this.stepOnBft(secret, machine)
    if (secret === undefined) return this.withoutSecret(machine)
    await this.share(secret, machine)
    await this.refreshCredentials(secret, machine)
  }

  /** On BFT every member proposes. One that was restarted without `insecure` by mistake must not lock all clients out. */
  private isEncryptionIntended({ configuration: { members }, ordering, peers }: Group): boolean {
    if (!ordering.isBft) return true
    const others = members.filter(({ id }) => peers.helloOf(id)?.capabilities?.includes(capabilities.requiresTls))
    return 2 * (others.length + 1) > members.length
  }

  /**
   * Every member repairs the copies of the secret, because a Byzantine member can overwrite or delete them. Neither certificates nor
   * revocations wait for the repairs, and their rate is limited, so that such a member can't use up this member's fuel.
   */
  private async stepOnBft(secret: ClusterSecret | undefined, machine: Machine): Promise<void> {
    this.repairs.start()
    if (secret !== undefined) await this.refreshCredentials(secret, machine)
  }

  private async repairCopies(): Promise<NextStep> {
    await this.repairOnce()
    await pause(this.options.scheduler, afterFailureMs)
    return 'done'
  }

  private async repairOnce(): Promise<void> {
    const { authority, logger, replica } = this.options
    if (replica.group?.isLeader !== true) return
    const machine = authority.machine()
    const epoch = machine.trust.authority?.epoch
    if (epoch === undefined) return
    const secret = authority.secret()
    if (secret !== undefined) this.isAlone = false
    if (!authority.hasFalseCopy) return secret === undefined ? this.withoutSecret(machine) : this.share(secret, machine)
    if (this.warnedEpoch !== epoch) logger.warn({ epoch }, 'a member has written a false copy of the cluster secret')
    this.warnedEpoch = epoch
    await (secret === undefined ? authority.dropOwnCopy() : authority.share(secret, [authority.keyPair.publicKeys], []))
  }

  /**
   * Updates this member's address if it is registered on loopback but was restarted on an address that others can
   * reach.
   */
  private async updateAddress({ members }: Configuration): Promise<void> {
    const { replica, move } = this.options
    const { address, consensus, discovery, name } = replica.options
    // The leader records the addresses of discovered replicas, and the operator signs those of BFT members.
    if (discovery !== undefined || consensus === 'bft') return
    const known = members.find((member) => member.name === name)?.address
    const { host } = parseAddress(address)
    if (known === undefined || known === address || !isLoopback(parseAddress(known).host)) return
    if (!isLoopback(host) && !isWildcard(host)) await move(address)
  }

  /**
   * Gives the secret to members that lack it. The leader does this, or any member that has the secret if the leader
   * lacks it.
   */
  private async share(secret: ClusterSecret, { trust }: Machine): Promise<void> {
    const { authority, replica } = this.options
    const { group } = replica
    const members = group?.configuration.members ?? []
    const leader = members.find(({ id }) => id === group?.leaderId)
    const isMine = group?.isLeader === true || (leader?.keys !== undefined && !trust.seals.has(latin1(leader.keys)))
    if (!isMine) return
    const holders = authority.memberKeys()
    const missing = holders.filter((keys) => !trust.seals.has(latin1(keys)))
    // Delete no copy while some member's keys are unknown, because it may be that member's.
    const areKnown = members.every((member) => !isClaimed(member) || member.keys !== undefined)
    const gone = areKnown ? trust.sealedFor.filter((keys) => !holders.some((one) => equalBytes(one, keys))) : []
    if (missing.length + gone.length > 0) await authority.share(secret, missing, gone.slice(0, deletionsMax))
  }

  private async refreshCredentials(secret: ClusterSecret, machine: Machine): Promise<void> {
    const { certificates, encryption, replica, wallMs } = this.options
    const nowMs = wallMs()
    const { authority } = machine.trust
    if (authority?.epoch !== secret.epoch) return
    const { certificate, lineage, previous } = authority
    const issuer = certificateInUse(authority)
    // If the clock was set back, the certificate starts in the future and would be rejected, so renew it.
    const isGood =
      this.own !== undefined &&
      equalBytes(this.own.issuer, issuer) &&
      nowMs < this.own.renewMs &&
      nowMs > this.own.madeMs - hourMs
    if (!isGood || this.own?.address !== replica.address)
      this.own = await this.renewed(issuer, lineage?.succession.slice(previous?.isInUse === true ? 2 : 0) ?? [])
    const day = Math.floor(nowMs / dayMs)
    // A resumed session skips certificates, so each step of a rotation has other ticket keys.
    const step = previous === undefined ? '' : previous.isInUse ? ' renewing' : ' switched'
    const shown = `${secret.epoch}${step} ${day} ${this.own.renewMs} ${this.own.address}`
    if (shown === this.shown) return
    this.shown = shown
    const ticketKeys = [0, 1].map((part) => secret.derive(`${trustPurposes.tickets} ${day} ${part}${step}`))
    const credentials = {
      ...this.own,
      authorities: [certificate, ...(previous ? [previous.certificate] : [])].map((one) =>
        certificates.pem('certificate', one),
      ),
      // All members derive the same keys, so a client can resume its TLS session on any member, even after a failover
      // hours later.
      ticketKeys: concatBytes(ticketKeys).subarray(0, ticketKeysBytes),
    }
    encryption.setCredentials(credentials, this.own.endMs)
  }

  /** `succession` leads clients that know only an earlier authority to `issuer`. */
  private async renewed(issuer: Uint8Array, succession: readonly Uint8Array[]): Promise<MemberCertificate> {
    const { authority, certificates, replica, wallMs } = this.options
    const { name } = replica.options
    const { address } = replica
    const { key, publicKey } = certificates.newKey()
    const nowMs = wallMs()
    const endMs = authority.endOf(memberTtlMs)
    // The serial does not come from the log, because a member must get a certificate even without a quorum.
    const request = {
      holder: `member/${name}`,
      publicKey,
      serial: Math.floor(nowMs),
      endMs,
      hosts: certifiedHosts(replica),
    }
    const own = await authority.issue(issuer, request)
    return {
      issuer,
      address,
      key: certificates.pem('key', key),
      certificates: [own, issuer, ...succession].map((one) => certificates.pem('certificate', one)).join(''),
      endMs,
      madeMs: nowMs,
      renewMs: (nowMs + endMs) / 2,
    }
  }

  /**
   * Handles a restored cluster, whose new members have no copy of the secret in the log. One of them may have recovered
   * it with an old member's keys. If none has, the leader creates a new authority after a delay, and all certificate
   * holders must be invited again.
   */
  private async withoutSecret(machine: Machine): Promise<void> {
    const { authority, files, logger, replica, scheduler } = this.options
    const { dataDir } = replica.options
    const sealed = await files.readFile(`${dataDir}/${restoredSecretName}`)
    const restored = sealed && authority.openRestored(sealed)
    if (restored !== undefined) {
      await authority.share(restored, authority.memberKeys(), [])
      await files.remove(`${dataDir}/${restoredSecretName}`)
      return
    }
    const { group } = replica
    const isHeld = authority.memberKeys().some((keys) => machine.trust.seals.has(latin1(keys)))
    if (isHeld || group?.isLeader !== true) {
      this.isAlone = false
      return
    }
    const couldBeOthers = group.configuration.members.length > 1
    if (!this.isAlone && couldBeOthers) {
      this.isAlone = true
      await pause(scheduler, intervalMs)
      return
    }
    logger.warn(
      {},
      'no member has the cluster secret any more: there is a new authority, and everybody must be invited anew',
    )
    await authority.found({ required: machine.trust.isRequired, permissions: false })
  }
}
