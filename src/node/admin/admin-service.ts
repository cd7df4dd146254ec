/**
 * Serves a node's administrative requests (status, membership, leadership transfer, snapshots), whether they come from
 * the local `admin`, a client or the server's HTTP API.
 *
 * Only the leader makes changes. Other nodes forward them to the leader, and a change is forwarded at most once.
 */
import { NitroError, emptyBytes, hashText, hex, isBytes, isNitroError, version } from '../../../base/index.ts'
import { emptyProgramSet, flagsUpTo, lacking, namesOf } from '../../../execution/index.ts'
import type { OtherEnd } from '../../../net/index.ts'
import type { BackupStatus, HashInfo, MemberInfo, NodeCard, NodePosition, NodeStatus, Role } from '../../api/index.ts'
import {
  backup,
  callOnce,
  decodeChange,
  decodeOffer,
  isClaimed,
  memberById,
  memberByName,
  memberRole,
  movesMembers,
  newKeyOrderText,
  signChoice,
} from '../../replica/index.ts'
import type { FlushSubscriber, Group, Replica } from '../../replica/index.ts'
import { nextTurn, pause, retry } from '../../waiting/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import { withSecret } from '../backups/with-secret.ts'
import { count, text } from './params.ts'
import { resourceStatus } from './resource-status.ts'
import type { Authority } from '../trust/authority.ts'

const changeTimeoutMs = 10_000
const changePauseMs = 100
/** How long a stopped node waits for the responses to calls that it forwarded. */
const answersWithinMs = 2_000
const answersPauseMs = 10
/** Errors after which a change is tried again: nothing was executed, and the cause may go away soon. */
const changeRetries: ReadonlySet<string> = new Set(['NotLeader', 'MembershipChangePending'])
const replicasJoinAlone =
  'this cluster adds and replaces its members itself: start a replica with an empty data directory and the same discover and join secret'

export interface AdminServiceOptions {
  readonly replica: Replica
  /** Has the cluster secret, which a snapshot may hold. */
  readonly authority: Authority
  /** Returns the token that proves to another member that a call comes from this one. */
  readonly memberToken: () => string | undefined
  /** Returns the earliest expiry of the node's certificates. */
  readonly certificateEndMs: () => number | undefined
  readonly backupStatus: () => BackupStatus | undefined
  /** Returns why TLS, logins or the initial settings are not ready yet, or an empty string. */
  readonly trustWaitingFor: () => string
}

interface LeaderCall {
  /** Carries the call out, on the member that leads. */
  readonly handle: (params: CallParams) => Promise<CallValue>
  /** Throws unless the caller may still make the call, and returns the user for whom it is forwarded. */
  readonly confirm: (isLeader: boolean) => Promise<CallValue>
}

export class AdminService {
  private readonly replica: Replica
  private readonly options: AdminServiceOptions
  /** Forwarded calls that are still pending. */
  private readonly pendingForwards = new Set<Promise<CallValue>>()

  constructor(options: AdminServiceOptions) {
    this.replica = options.replica
    this.options = options
  }

  /** Throws while this node belongs to no cluster. */
  get group(): Group {
    const { group } = this.replica
    if (group === undefined) throw this.replica.noGroupError()
    return group
  }

  /** What this node waits for before it is ready; empty when it is ready. */
  get waitingFor(): string {
    const { replica } = this
    return replica.group?.health.reason ?? (replica.waitingFor || this.options.trustWaitingFor() || replica.lacking)
  }

  /** Whether this node can take requests, even if it is unhealthy or has not caught up. */
  get canServe(): boolean {
    return this.replica.ready && this.options.trustWaitingFor() === ''
  }

  /** Address of the leader that this node follows; empty when the node knows no leader. */
  leaderAddress(): string {
    const { discovery, group } = this.replica
    if (group === undefined) return ''
    const address = group.peers.addressOf(group.leaderId)
    const leader = memberById(group.configuration, group.leaderId)
    // The first leader of a copied cluster is in the member table with the address of its original.
    return discovery !== undefined && leader?.address === address ? discovery.shownAddress(leader) : address
  }

  /**
   * Runs a call on the leader, retrying across leader changes until the deadline. A forwarded call is not forwarded
   * again.
   */
  async onLeader(method: string, requested: CallParams, call: LeaderCall): Promise<CallValue> {
    if (addsMember(method) && this.replica.discovery !== undefined)
      throw new NitroError('InvalidArgument', replicasJoinAlone)
    const params = removesMember(method) ? this.withMemberId(requested) : requested
    const { clock, scheduler } = this.replica.ports
    const patienceMs = Math.min(count(params, 'timeoutMs') ?? changeTimeoutMs, changeTimeoutMs)
    const untilMs = clock.monotonicMs() + patienceMs
    const attempt = (): Promise<CallValue> => this.onLeaderOnce(method, params, call)
    return retry(scheduler, attempt, (error) => {
      const again = isNitroError(error) && changeRetries.has(error.code) && params['forwarded'] !== true
      if (!again || this.replica.ended || clock.monotonicMs() + changePauseMs >= untilMs) throw error
      return changePauseMs
    })
  }

  /** Adds the id of the member to remove: if the call arrives late, the name may already belong to the member's successor. */
  private withMemberId(params: CallParams): CallParams {
    const member = memberByName(this.group.configuration, text(params, 'name'))
    return params['id'] !== undefined || member === undefined ? params : { ...params, id: member.id }
  }

  private async onLeaderOnce(method: string, params: CallParams, call: LeaderCall): Promise<CallValue> {
    const { group } = this
    if (group.leaderId === 0) throw noLeader()
    const { isLeader } = group
    const forUser = await call.confirm(isLeader)
    if (isLeader && group.isLeader) {
      const successor = await this.stepDownFirst(group, method, params)
      if (successor === undefined) return call.handle(params)
    }
    const address = this.leaderAddress()
    if (address === '') throw noLeader()
    if (params['forwarded'] === true) throw new NitroError('NotLeader', `${this.replica.options.name} does not lead`)
    const { ports, startId } = this.replica
    const passed = { ...params, token: this.options.memberToken(), forUser, byMember: group.selfId, forwarded: true }
    const verify = (other: OtherEnd): NitroError | undefined => this.replica.handshakes.checkCallee(other)
    const answer = callOnce({ ports, startId, address, timeoutMs: changeTimeoutMs, verify }, method, passed)
    this.pendingForwards.add(answer)
    try {
      return await answer
    } finally {
      this.pendingForwards.delete(answer)
    }
  }

  /**
   * Resolves when all forwarded calls have been answered, or after a timeout. A node that has stopped waits for this,
   * because one of these calls may be the one that removed it.
   */
  async answered(): Promise<void> {
    const { clock, scheduler } = this.replica.ports
    const untilMs = clock.monotonicMs() + answersWithinMs
    while (this.pendingForwards.size > 0 && clock.monotonicMs() < untilMs) {
      await pause(scheduler, answersPauseMs)
    }
  }

  /** A leader that is to be removed first hands leadership over, so that the cluster need not wait for an election. */
  private async stepDownFirst(group: Group, method: string, params: CallParams): Promise<string | undefined> {
    const self = this.replica.options.name
    if (!removesMember(method) || params['name'] !== self) return undefined
    if (group.ordering.isBft || group.configuration.confState.voters.length === 1) return undefined
    return group.ordering.transfer(undefined)
  }

  /** Submits a membership change that the operator has signed (BFT only). Any member can propose it. */
  async changeMembers({ signed: bytes, force }: CallParams): Promise<CallValue> {
    const { signed } = this.group.ordering
    if (signed === undefined) {
      throw new NitroError('ProtocolMismatch', "this cluster runs Raft, whose members change without an operator's key")
    }
    if (!isBytes(bytes)) throw new NitroError('InvalidArgument', 'changeMembers: signed must be bytes')
    // Until the baseline is on, the members may have to go back to a release that cannot read new addresses.
    const { refusal } = this.group.baseline
    if (refusal !== undefined && movesMembers(bytes)) throw refusal
    const change = decodeChange(bytes)
    // A change of another epoch is refused below, or has been applied already.
    if (force !== true && change.epoch === signed.epoch) await this.group.parts.draws.checkSignedChange(change)
    const done = signed.change(Uint8Array.from(bytes)).then(() => null)
    this.pendingForwards.add(done)
    return done.finally(() => this.pendingForwards.delete(done))
  }

  /** Signs the choice of a member's state with this node's own key. Returns undefined on Raft, which needs no signature. */
  signChoice(name: string): Uint8Array | undefined {
    const { configuration, ordering } = this.group
    const { divergence } = this.group.parts
    if (!ordering.isBft) return undefined
    const choice = { member: text({ name }, 'name'), timeMs: divergence.choices.nextTimeMs }
    return signChoice(configuration.clusterId, choice, (bytes) => this.replica.dataDirectory.keys.pair.sign(bytes))
  }

  /** Signs the order to give up a key of draws with this node's own key. */
  signKeyOrder(key: string): Uint8Array {
    return this.replica.dataDirectory.keys.pair.sign(newKeyOrderText(this.group.configuration.clusterId, key))
  }

  get isBft(): boolean {
    return this.replica.options.consensus === 'bft'
  }

  /**
   * Returns the identifiers and keys of this node and its cluster, which the operator needs to sign a membership
   * change.
   */
  card(): NodeCard {
    const { group, dataDirectory } = this.replica
    const { clusterId = emptyBytes, incarnation, name } = dataDirectory.identity
    const { epoch = 0, proof } = group?.ordering.signed ?? {}
    const { operator } = this.replica.options
    return {
      name,
      incarnation,
      clusterId,
      epoch,
      keys: dataDirectory.keys.pair.publicKeys,
      ...(operator && { operator }),
      ...(proof && { proof }),
    }
  }

  /** The proof of the members of all epochs that this member knows. */
  memberHistory(): Uint8Array {
    const { signed } = this.group.ordering
    if (signed !== undefined) return signed.proof
    throw new NitroError('ProtocolMismatch', 'only a cluster that runs BFT proves its members and gives receipts')
  }

  /** Facts of this node that are very cheap to get. */
  position(): NodePosition {
    const { group, dataDirectory } = this.replica
    const machine = group?.applier.machine
    return {
      id: dataDirectory.identity.raftId ?? 0,
      leaderId: group?.leaderId ?? 0,
      term: group?.ordering.term ?? 0,
      revision: machine?.revision ?? 0,
      compactRevision: machine?.compactRevision ?? 0,
      isHung: group?.health.isHung === true || undefined,
    }
  }

  status(): NodeStatus {
    const { replica } = this
    const { group, dataDirectory, options } = replica
    const { identity } = dataDirectory
    const machine = group?.applier.machine
    const offer = decodeOffer(replica.own.bytes)
    const evidence = group?.ordering.evidence
    const quorum = group?.ordering.quorumStatus
    const operators = group?.ordering.operators?.map(({ name, key }) => ({ name, key: hex(key) }))
    const certificateEndMs = this.options.certificateEndMs()
    const backupStatus = this.options.backupStatus()
    const methods = group?.methodCounts.list() ?? []
    return {
      name: options.name,
      id: identity.raftId ?? 0,
      role: this.role(),
      version,
      clusterId: hex(identity.clusterId ?? emptyBytes),
      incarnation: hex(identity.incarnation),
      address: replica.address,
      term: group?.ordering.term ?? 0,
      leader: group === undefined ? '' : group.nameOf(group.leaderId),
      commitIndex: group?.ordering.commitIndex ?? 0,
      appliedIndex: machine?.appliedIndex ?? 0,
      durableAppliedIndex: group?.flusher.durable.index ?? 0,
      firstIndex: group?.data.log.firstIndex() ?? 0,
      lastIndex: group?.data.log.lastIndex() ?? 0,
      revision: machine?.revision ?? 0,
      keys: machine?.keyCount ?? 0,
      sessions: machine?.sessionCount ?? 0,
      active: namesOf(machine?.activation.active ?? emptyProgramSet),
      offered: namesOf(offer),
      heldBack: lacking({ programs: [], flags: flagsUpTo(Infinity, options.consensus) }, offer),
      stateHash: machine === undefined || group?.applier.atBoundary !== true ? '' : hashText(machine.stateHash()),
      logBytes: group?.data.log.retainedBytes ?? 0,
      lateMs: Math.round(group?.lateness.lastMs ?? 0),
      worstLateMs: Math.round(group?.lateness.worstMs ?? 0),
      pendingWriteMs: group?.health.pendingWriteMs ?? 0,
      lagEntries: group?.lagEntries ?? 0,
      uptimeMs: Math.round(replica.ports.clock.monotonicMs() - replica.startedMs),
      ready: this.waitingFor === '',
      waiting: this.waitingFor,
      ...(certificateEndMs === undefined ? {} : { certificateEndMs }),
      ...(evidence === undefined ? {} : { evidence }),
      ...(quorum === undefined ? {} : { quorum }),
      ...(operators === undefined ? {} : { operators }),
      ...(methods.length === 0 ? {} : { methods }),
      ...group?.partStatus(),
      ...(backupStatus === undefined ? {} : { backup: backupStatus }),
      ...resourceStatus(replica),
    }
  }

  private role(): Role {
    const { group, dataDirectory } = this.replica
    if (this.replica.ended) return 'stopped'
    if (group === undefined) return dataDirectory.identity.stage === 'joining' ? 'joining' : 'bootstrapping'
    const { role } = group.ordering.status()
    if (role === 'leader') return 'leader'
    if (role === 'candidate') return role
    const known = memberById(group.configuration, group.data.raftId) !== undefined
    return known && memberRole(group.configuration, group.data.raftId) !== 'learner' ? 'follower' : 'learner'
  }

  /** The configuration as this node has applied it. */
  members(): readonly MemberInfo[] {
    const { group } = this
    const view = group.ordering.view()
    const isManaged = group.autopilot?.isActive === true && group.leaderId !== 0
    const hasDeparted = (id: number): boolean =>
      isManaged && !view.connected(id) && memberRole(group.configuration, id) === 'learner'
    return group.configuration.members.map((member) => ({
      name: member.name,
      id: member.id,
      address: this.replica.discovery?.shownAddress(member) ?? member.address,
      incarnation: isClaimed(member) ? hex(member.incarnation) : '',
      role: memberRole(group.configuration, member.id),
      connected: view.connected(member.id),
      leader: member.id === group.leaderId,
      match: member.id === group.data.raftId && group.isLeader ? view.lastIndex : view.progress(member.id)?.match,
      ...(group.autopilot?.zoneOf(member.id) ? { zone: group.autopilot.zoneOf(member.id) } : {}),
      ...(hasDeparted(member.id) ? { departed: true as const } : {}),
      ...(this.replica.discovery?.confirms(member) === false ? { unconfirmed: true as const } : {}),
      // This field is for the workers of queues, and is not part of the public type.
      ...(group.parts.hungApplications.has(member.id) ? { applicationHangs: true } : {}),
    }))
  }

  /** The current state hash, taken between two entries. */
  async hash(): Promise<HashInfo> {
    const { group, replica } = this
    while (!group.applier.atBoundary && !group.halted) {
      if (group.applier.isBlocked) throw new NitroError('Unavailable', this.waitingFor)
      await nextTurn(replica.ports.scheduler)
    }
    const { machine } = group.applier
    if (machine === undefined || !group.applier.atBoundary) {
      throw new NitroError('Unavailable', 'this node is repairing its state')
    }
    return {
      name: replica.options.name,
      index: machine.appliedIndex,
      revision: machine.revision,
      hash: hashText(machine.stateHash()),
    }
  }

  /**
   * Everything that this node has applied, as snapshot chunks, with the cluster secret if there are checked public keys for
   * it. Throws `Unavailable` while the node can't provide it.
   */
  async *snapshot(secretFor?: readonly string[], subscriber?: FlushSubscriber): AsyncGenerator<Uint8Array> {
    const chunks = backup(this.replica.ports.crypto, this.group.flusher, this.group.damage, subscriber)
    yield* secretFor === undefined ? chunks : withSecret(chunks, this.options.authority, secretFor)
  }
}

function noLeader(): NitroError {
  return new NitroError('NotLeader', 'no leader is known: is a majority of members up?')
}

/** Whether a call removes a member's process from the cluster. */
function removesMember(method: string): boolean {
  return method === 'removeMember' || method === 'replaceMember'
}

/** Whether a call reserves a name for a new process. */
function addsMember(method: string): boolean {
  return method === 'addMember' || method === 'replaceMember'
}
