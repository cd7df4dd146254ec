/**
 * The group's lazy entry point to draws (the random beacon). It opens the `sharing` port, which loads the elliptic
 * curve code, only when the cluster first uses draws.
 */
import { NitroError, asNitroError, messageOf } from '../../../base/index.ts'
import { decodeResult, drawMethods } from '../../../execution/index.ts'
import type { Change } from '../../proofs/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { BuiltinHooks, Query } from '../commands/hooks.ts'
import { frameKinds } from '../../wire/index.ts'
import type { FrameHandlers, MemberPart, PartStatus } from '../part/member-part.ts'
import { DrawsRuntime } from './index.ts'
import type { DrawsOptions } from './options.ts'
import { drawsObjection } from './signed-changes.ts'
import { checkStatement, notFromMember } from './statements.ts'

/** How long a missing share keeps a member from being ready. Dealings that keep failing must not stop all service. */
const shareWaitMs = 30_000

export class MemberDraws implements BuiltinHooks, MemberPart {
  /** A frame that arrives before the port is open is dropped, and its sender retries. */
  readonly frames: FrameHandlers = { [frameKinds.draws]: (from, payload) => this.runtime?.message(from, payload) }
  private readonly options: DrawsOptions
  private readonly ownCommands = new WeakSet<Uint8Array>()
  private loading: Promise<DrawsRuntime> | undefined
  private runtime: DrawsRuntime | undefined
  private hasLoadFailed = false
  /** Whether this member was up to date before the cluster's first draw, which must not make all members unready. */
  private hasSeenNoDraws = false
  /** Since when this member has lacked a share that it should get. */
  private lackingSinceMs: number | undefined

  constructor(options: DrawsOptions) {
    const submit: DrawsOptions['submit'] = (command, owner) => {
      this.ownCommands.add(command)
      options.submit(command, owner)
    }
    this.options = { ...options, submit }
  }

  private get isBegun(): boolean {
    return this.options.memberStatus.machine?.draws.isBegun === true
  }

  private loaded(): Promise<DrawsRuntime> {
    return (this.loading ??= this.load())
  }

  private async load(): Promise<DrawsRuntime> {
    const { ports } = this.options
    try {
      if (ports.sharing === undefined)
        throw new NitroError('Unavailable', 'this node has no sharing port, which draws need')
      const runtime = new DrawsRuntime(this.options, await ports.sharing())
      this.runtime = runtime
      runtime.tick()
      this.options.wakeParts()
      return runtime
    } catch (error) {
      this.hasLoadFailed = true
      ports.logger.warn({ reason: messageOf(error) }, 'this node takes no part in draws')
      throw error
    }
  }

  /** Whether this member is about to get its share of the key. Until then, the loss of another holder may stop draws. */
  get awaitsShare(): boolean {
    const nowMs = this.options.ports.clock.monotonicMs()
    return this.lacksShare && nowMs - (this.lackingSinceMs ?? nowMs) < shareWaitMs
  }

  private get lacksShare(): boolean {
    return this.runtime?.lacksShare ?? (this.isBegun && !this.hasLoadFailed && !this.hasSeenNoDraws)
  }

  /** Whether the key is being dealt, or is about to be dealt because the voters have changed. */
  get isDealing(): boolean {
    return this.runtime?.isDealing ?? (this.isBegun && !this.hasLoadFailed)
  }

  /** Whether a dealing is under way that can succeed only with holders that are about to stop. */
  isAtStake(isLeaving: (member: number) => boolean): boolean {
    return this.runtime?.isAtStake(isLeaving) === true
  }

  /** Whether a member holds a share of the key. While this member cannot tell, every member may. */
  mayHoldShare(member: number): boolean {
    return this.runtime?.holdsShare(member) ?? this.isBegun
  }

  nextTickMs(nowMs: number): number {
    return this.runtime?.nextTickMs(nowMs) ?? Infinity
  }

  measure(): void {
    this.runtime?.measure()
  }

  tick(): void {
    const isCaughtUp = this.options.catchUp.isDone
    if (isCaughtUp && !this.isBegun) this.hasSeenNoDraws = true
    if (isCaughtUp && this.lacksShare) this.lackingSinceMs ??= this.options.ports.clock.monotonicMs()
    else this.lackingSinceMs = undefined
    if (this.runtime !== undefined) this.runtime.tick()
    else if (this.loading === undefined && this.isBegun) this.loaded().catch(() => undefined)
  }

  applied(): void {
    this.runtime?.applied()
  }

  /** On BFT a statement counts if it is in its author's batch, so no client may submit one, not even a copy. */
  takeCommand(method: number, command: Uint8Array): boolean {
    if (this.options.ordering.isBft && method !== drawMethods.draw && !this.ownCommands.has(command))
      throw notFromMember()
    return false
  }

  /** BFT voters leave the author to the machine, because their own tables of members may lag. */
  checkCommand(method: number, args: Uint8Array): void {
    if (this.options.ordering.isBft) return
    const { peers, memberStatus } = this.options
    const hasSigned = (id: number, text: Uint8Array, signature: Uint8Array): boolean =>
      this.options.hasSigned(peers.nameOf(id), text, signature)
    checkStatement(
      { cluster: memberStatus.configuration.clusterId, leaderId: memberStatus.leaderId, hasSigned },
      method,
      args,
    )
  }

  /** Holds the query until the state has its result. */
  interceptAnswer({ method, args, timeoutMs }: Query, owner: CommandOwner): CommandOwner {
    const startedMs = this.options.ports.clock.monotonicMs()
    const name = method === 'value' ? Uint8Array.from(args) : undefined
    const completed = (tag: number, bytes: Uint8Array): void => {
      const result = decodeResult(bytes)
      if (!result.ok) return owner.failed(tag, result.error)
      this.loaded()
        .then((runtime) => runtime.answer(name, startedMs, timeoutMs))
        .then(
          (answer) => owner.completed(tag, answer),
          (error: unknown) => owner.failed(tag, asNitroError(error)),
        )
    }
    return { completed, failed: (tag, error) => owner.failed(tag, error) }
  }

  /**
   * On the leader: runs a change that removes a member, and preserves the key. Throws `UnsafeMembershipChange` if the
   * key would be lost.
   */
  async removeMember<T>(member: number | undefined, change: () => Promise<T>): Promise<T> {
    return member === undefined || !this.isBegun ? change() : (await this.loaded()).removeMember(member, change)
  }

  /** On BFT: throws `UnsafeMembershipChange` if the key could be lost by a change of the present members. */
  async checkSignedChange({ joining, leaving }: Change): Promise<void> {
    if (!this.isBegun || joining.length + leaving.length === 0) return
    const draws = (await this.loaded()).status()
    const { memberStatus, dataDirectory } = this.options
    const turnover = { size: memberStatus.configuration.members.length, leaving, joiningCount: joining.length }
    const objection = drawsObjection({ name: dataDirectory.identity.name, ...(draws && { draws }) }, turnover)
    if (objection !== undefined) throw objection
  }

  /** Makes a new key: as the leader, or on BFT by a signed order. Throws `Unavailable`, `NotLeader`, `PermissionDenied`. */
  async renew(order: Uint8Array | undefined): Promise<void> {
    return (await this.loaded()).renew(order)
  }

  /** Undefined until the cluster has used draws. */
  status(): PartStatus | undefined {
    const draws = this.runtime?.status()
    return draws && { draws }
  }

  /** A member that was removed erases its share. */
  async idle(reason: NitroError | undefined): Promise<void> {
    const runtime = await this.loading?.catch(() => undefined)
    await runtime?.stop(reason?.code === 'Removed')
  }
}
