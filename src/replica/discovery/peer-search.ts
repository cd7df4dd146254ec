/**
 * Keeps a member in touch with its cluster. It looks for unlinked peers at new addresses, and notices that it was removed
 * while it was away, that the quorum is gone, or that a second cluster is behind the same name.
 */
import { NitroError, equalBytes, hex } from '../../../base/index.ts'
import { isWildcard, parseAddress } from '../../../net/index.ts'
import type { Group } from '../group/group.ts'
import { decodeTable } from '../members/address-book.ts'
import type { AddressBook } from '../members/address-book.ts'
import { memberById, memberByName } from '../members/configuration.ts'
import type { Founder, Member } from '../members/configuration.ts'
import { isOnOneMachine } from '../ports/discovery-options.ts'
import type { ConflictFile } from './conflict-file.ts'
import { localSurveyMs, resetAfterMs } from './context.ts'
import type { DiscoveryContext } from './context.ts'
import { isComplete, missingQuorum, namesOf } from './decisions.ts'
import type { Greeting } from './greeting.ts'
import { type Conflict, OtherClusters } from './other-clusters.ts'
import { ShownAddresses } from './shown-addresses.ts'
import { Streak } from './streak.ts'
import { lacksOnly, replicasOf } from './survey.ts'
import type { Survey } from './survey.ts'

const searchEveryMs = 2_000
/** While all is well, a survey only looks for a second cluster, which is likelier with DNS. */
const routineEveryMs = { list: 30_000, dns: 10_000 }
/** After this long away, a learner, or a voter whose address another replica has, is greeted but no longer dialed. */
const stopDialingMs = 10_000
/** A founder that has stored nothing starts over when the quorum has been gone for this long. */
const startOverMs = 30_000
/** A leader greets its unlinked members at each search, so one that has not called for this long cannot reach this member. */
const unreachedMs = 3 * searchEveryMs

export class PeerSearch {
  readonly shownAddresses: ShownAddresses
  private readonly context: DiscoveryContext
  private readonly group: Group
  private readonly addressBook: AddressBook
  private readonly quorumGone: Streak
  private readonly unreached: Streak
  /** Since when nothing has been heard of each unlinked member, by raft id. */
  private awaySinceMs = new Map<number, number>()
  /** The addresses that answered the last counted survey, if it showed that the quorum is gone. */
  private answeredWithoutQuorum: readonly string[] = []
  private readonly otherClusters: OtherClusters
  private readonly conflictFile: ConflictFile
  private conflict: Conflict | undefined
  private hasSurveyed = false

  constructor(context: DiscoveryContext, group: Group, addressBook: AddressBook, conflictFile: ConflictFile) {
    this.conflictFile = conflictFile
    this.context = context
    this.group = group
    this.addressBook = addressBook
    this.shownAddresses = new ShownAddresses(group, context.surveyor)
    this.quorumGone = new Streak(context.ports.clock)
    this.unreached = new Streak(context.ports.clock)
    this.otherClusters = new OtherClusters(
      context.ports.clock,
      context.options.list,
      hex(addressBook.configuration.clusterId),
      conflictFile.loaded,
    )
    const { secondCluster } = group.parts
    if (conflictFile.loadedAlarm !== undefined) secondCluster.restore(conflictFile.loadedAlarm)
    secondCluster.onChange = () => this.reviewConflict()
  }

  /** Runs until the replica stops. Throws `QuorumLost`. */
  async run(): Promise<never> {
    const { options, pause, ports, surveyor } = this.context
    const isLocal = isOnOneMachine(options)
    const routineMs = routineEveryMs[options.dns === undefined ? 'list' : 'dns']
    let routineAtMs = 0
    for (;;) {
      const unlinked = this.peers().filter(({ id }) => !this.group.peers.linked(id))
      this.noteAbsences(unlinked)
      this.shownAddresses.observe()
      this.reviewConflict()
      const isPaused = this.group.parts.secondCluster.refusal !== undefined
      const mayHaveToStop = this.isSmall || isPaused || this.conflict?.mayServe === false
      const isWell = !mayHaveToStop && unlinked.length === 0 && this.hasLeader && surveyor.isDiscoverable === true
      if (!isWell || ports.clock.monotonicMs() >= routineAtMs) {
        await this.search(unlinked)
        routineAtMs = isWell ? ports.clock.monotonicMs() + routineMs : 0
      }
      await this.deleteOldFiles()
      // Empty replicas learn of an unlisted member only from its greetings.
      await pause(isLocal && surveyor.isDiscoverable !== true ? localSurveyMs : searchEveryMs)
    }
  }

  /** The addresses at which this member's leader may be; undefined without a leader. */
  get leaderAddresses(): readonly string[] | undefined {
    if (this.group.isLeader) return []
    const leader = this.hasLeader ? memberById(this.addressBook.configuration, this.group.leaderId) : undefined
    return leader && [leader.address, this.addressBook.addressOf(leader) || leader.address]
  }

  private get hasLeader(): boolean {
    return this.group.ordering.reachesLeader
  }

  /** Whether this cluster has too few members to have most of the listed addresses, or with DNS most of `voters`. */
  private get isSmall(): boolean {
    const { dns, list, voters } = this.context.options
    return 2 * this.addressBook.configuration.members.length <= (dns === undefined ? list.length : voters)
  }

  /** Whether this cluster stops for any other that has a majority, so that the other need not. */
  get givesWay(): boolean {
    return this.context.options.dns !== undefined && this.isSmall
  }

  /** Whether a greeting comes from a member of another cluster, and no list decides between the two. */
  isRival({ clusterId }: Greeting): boolean {
    const isOther = clusterId !== '' && clusterId !== hex(this.addressBook.configuration.clusterId)
    return isOther && this.context.options.dns !== undefined
  }

  private linkedAddresses(): readonly string[] {
    return this.peers().flatMap(({ id }) => this.group.peers.helloOf(id)?.address ?? [])
  }

  private peers(): readonly Member[] {
    return this.addressBook.configuration.members.filter(({ id }) => id !== this.group.selfId)
  }

  /**
   * Takes the member table and the address from a greeting. The join secret vouches for them, so this also works for a
   * member that knows none of the current keys. Throws `Removed`.
   */
  heard(greeting: Greeting): void {
    const { group } = this
    this.otherClusters.saw(greeting.address, greeting)
    if (this.isRival(greeting) && greeting.hasLeader && (this.givesWay || !greeting.givesWay))
      group.parts.secondCluster.heard(`${greeting.clusterId.slice(0, 8)} with ${namesOf([greeting])}`)
    this.reviewConflict()
    const table = decodeTable(greeting.table)
    if (table === undefined || greeting.clusterId !== hex(this.addressBook.configuration.clusterId)) return
    if (table.configuration.nextId > group.selfId && memberById(table.configuration, group.selfId) === undefined) {
      throw new NitroError('Removed', `${group.selfName} was removed from the cluster while it was away`)
    }
    group.peers.adoptTable(table)
    this.located(greeting)
  }

  /** Dials a member, which has proved who it is, at the address that it gave. */
  located({ name, incarnation, address }: Founder): void {
    const member = memberByName(this.addressBook.configuration, name)
    if (member === undefined || !equalBytes(member.incarnation, incarnation)) return
    this.awaySinceMs.delete(member.id)
    const isKnown = address !== '' && !isWildcard(parseAddress(address).host)
    this.dialAt(member, isKnown ? address : this.addressBook.addressOf(member) || member.address)
  }

  private dialAt(member: Member, address: string): void {
    if (this.addressBook.addressOf(member) === address) return
    this.addressBook.setHint(member, address)
    this.group.peers.relink()
  }

  private noteAbsences(unlinked: readonly Member[]): void {
    const nowMs = this.context.ports.clock.monotonicMs()
    this.awaySinceMs = new Map(unlinked.map(({ id }) => [id, this.awaySinceMs.get(id) ?? nowMs]))
  }

  /** `inUse` are the addresses at which some replica answers. An absent member would have been heard of if it were the one. */
  private stopDialing(inUse: readonly string[]): void {
    const nowMs = this.context.ports.clock.monotonicMs()
    const { learners } = this.addressBook.configuration.confState
    for (const member of this.peers()) {
      const awayMs = nowMs - (this.awaySinceMs.get(member.id) ?? nowMs)
      if (awayMs < stopDialingMs || this.group.peers.linked(member.id)) continue
      if (learners.includes(member.id) || inUse.includes(this.addressBook.addressOf(member))) this.dialAt(member, '')
    }
  }

  private async search(unlinked: readonly Member[]): Promise<void> {
    const { surveyor, waitsFor } = this.context
    const hadLeader = this.hasLeader
    const linked = this.linkedAddresses()
    const lastKnown = new Set((hadLeader ? unlinked : this.peers()).map(({ address }) => address))
    const survey = await surveyor.survey(hadLeader ? linked : [], [...lastKnown])
    if (!this.group.halted) this.stopDialing([...linked, ...survey.answers.keys()])
    // `heard` has recorded each replica at the address that it advertises, which the list may spell differently.
    for (const [address, greeting] of survey.answers) {
      if (address !== greeting.address) this.otherClusters.saw(address, greeting)
    }
    this.hasSurveyed = true
    this.reviewConflict()
    const missing = hadLeader || this.hasLeader ? undefined : missingQuorum(survey, this.addressBook.configuration)
    const unreached = this.describeUnreached(survey)
    waitsFor(
      missing === undefined ? unreached : (this.conflict?.message ?? describeLoss(survey, missing)),
      unreached !== '',
    )
    // Survivors restart one after the other. If each made the others count anew, a reset would take a minute for each.
    if (missing !== undefined && lacksOnly(survey, this.answeredWithoutQuorum)) return
    const isGone = missing !== undefined && isComplete(survey, this.context.options)
    this.answeredWithoutQuorum = isGone ? [...survey.answers.keys()] : []
    this.checkQuorum(isGone)
  }

  /** Empty unless the leader answers this member's calls, but none of its own arrive. */
  private describeUnreached(survey: Survey): string {
    const { surveyor } = this.context
    const leader = replicasOf(survey).find(({ clusterId, isLeader }) => isLeader && clusterId === survey.self.clusterId)
    const isUnreached =
      !this.hasLeader &&
      leader !== undefined &&
      leader !== survey.self &&
      !surveyor.recentCallers().includes(leader.address)
    if (this.unreached.observe(isUnreached) < unreachedMs || leader === undefined) return ''
    return `this replica was admitted, but the leader ${namesOf([leader])} has not reached it at ${surveyor.address}: open that port to the other replicas, or correct listen or advertise`
  }

  private reviewConflict(): void {
    const { ports, surveyor } = this.context
    const members = this.addressBook.configuration.members.map(({ address }) => address)
    const conflict = this.otherClusters.review([surveyor.address, ...this.linkedAddresses()], members)
    if (conflict !== undefined && conflict.message !== this.conflict?.message)
      ports.logger.error({ reason: conflict.message }, 'found another cluster')
    this.conflict = conflict
    const { isRaised, refusal, toSave } = this.group.parts.secondCluster
    ports.metrics.set('nitrostate_replicas_other_cluster', conflict !== undefined || isRaised ? 1 : 0)
    // The other cluster may go on writing, so the reads of one that gives way would be stale.
    const gaveWay = this.givesWay ? refusal?.message : undefined
    const reason = conflict?.mayServe === false ? conflict.message : gaveWay
    if (!this.group.halted) this.conflictFile.save(reason === undefined ? [] : this.otherClusters.lost, toSave)
    // A sole voter needs no link to elect itself, and would grant locks before the first greeting.
    const isLooking = this.isSmall && !this.hasSurveyed
    this.group.setConflict(
      reason ?? (isLooking ? 'looking for other clusters at the addresses of discover' : undefined),
    )
    this.group.health.set('another cluster', reason)
  }

  private checkQuorum(isGone: boolean): void {
    const goneMs = this.quorumGone.observe(isGone)
    const isUnused = this.group.data.log.lastIndex() === 1
    if (isUnused && goneMs >= startOverMs) {
      throw new NitroError(
        'QuorumLost',
        'most founders were replaced before the first election; this replica begins anew at its next start',
      )
    }
    if (this.context.options.onQuorumLoss === 'reset' && goneMs >= resetAfterMs) {
      throw new NitroError(
        'QuorumLost',
        'most voters have been gone for a minute; as onQuorumLoss is reset, this replica discards its data at its next start',
      )
    }
  }

  /** Deletes the files that were set aside, once this member holds all that they may contain. */
  private async deleteOldFiles(): Promise<void> {
    const { dataDirectory, onDisk } = this.context
    const { catchUp, configuration } = this.group
    if (!dataDirectory.oldFiles.exist || !catchUp.isDone) return
    await onDisk(() => dataDirectory.oldFiles.deleteThoseOf(configuration.clusterId))
  }
}

function describeLoss({ failures }: Survey, missing: readonly Founder[]): string {
  const voters = missing.length === 0 ? 'waiting for a leader' : `waiting for the voters ${namesOf(missing)}`
  if (failures.length > 0) return `${voters}; no greeting came from ${failures.join(', ')}`
  return `${voters}; if their data is lost for good, recover the cluster from a snapshot of this replica`
}
