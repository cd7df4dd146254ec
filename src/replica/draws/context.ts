/**
 * The context shared by the components that run draws (the random beacon) on a member. It provides the replicated draws
 * state, the voters and their connectivity, and submits signed statements to the log.
 */
import { ByteWriter, NitroError, asNitroError, hex, utf8 } from '../../../base/index.ts'
import type { Sharing, ValueMap } from '../../../base/index.ts'
import { ceremonyOf, decodeResult, drawLimits, encodeCommand, thresholdOf } from '../../../execution/index.ts'
import type { Ceremony, Committee, Machine, Shared } from '../../../execution/index.ts'
import { nodeKeys } from '../../disk/index.ts'
import { frameKinds } from '../../wire/index.ts'
import { memberById } from '../members/configuration.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { encodeDrawFrame } from './frames.ts'
import type { DrawFrame } from './frames.ts'
import type { DrawsOptions } from './options.ts'
import { signStatement } from './statements.ts'
import type { Statement } from './statements.ts'

const barrierMs = 2_000
const cosignMs = 10_000
/** How long to wait before trying again to load the cryptography. */
const unableMs = 1_000

export class DrawsContext {
  readonly ports: ReplicaPorts
  readonly sharing: Sharing
  /** Why this member could not run the cryptography at its last attempt; empty if it could, or has not tried. */
  unable = ''
  /** Why the last access to the share file failed; empty if it succeeded. */
  diskFailure = ''
  /** Aborts when the member stops: no timer may keep its process alive. */
  readonly life = new AbortController()
  private readonly options: DrawsOptions
  private tryAtMs = 0

  constructor(options: DrawsOptions, sharing: Sharing) {
    this.options = options
    this.ports = options.ports
    this.sharing = sharing
  }

  get self(): number {
    return this.options.memberStatus.selfId
  }

  get isBft(): boolean {
    return this.options.ordering.isBft
  }

  get logTime(): number {
    return this.options.ordering.now()
  }

  get isLeader(): boolean {
    return this.options.memberStatus.isLeader
  }

  /** Whether the leader moves the votes by itself, as among discovered replicas. */
  get hasAutopilot(): boolean {
    return this.options.memberStatus.autopilot?.isActive === true
  }

  get halted(): boolean {
    return this.options.memberStatus.halted
  }

  get nowMs(): number {
    return this.ports.clock.monotonicMs()
  }

  get cluster(): Uint8Array {
    return this.options.memberStatus.configuration.clusterId
  }

  get voters(): readonly number[] {
    return this.options.memberStatus.configuration.confState.voters
  }

  /** Returns the voters that should hold a share, in share order, leaving out the member `without`. */
  intendedHolders(without = 0): readonly number[] {
    return this.voters
      .filter((id) => id !== without)
      .toSorted((a, b) => a - b)
      .slice(0, drawLimits.holders)
  }

  /** The members that the next round deals to. */
  get committee(): Committee {
    return { members: this.intendedHolders(), ...(this.isBft && { isBft: true }) }
  }

  /** Whether this member should hold a share: now, or as a learner that the leader is going to promote. */
  get shouldHoldShare(): boolean {
    if (this.voters.includes(this.self)) return this.intendedHolders().includes(this.self)
    const member = memberById(this.options.memberStatus.configuration, this.self)
    return member?.target === 'voter' && this.voters.length < drawLimits.holders
  }

  /** Whether a round may give shares to these members: to the voters, or to all of them but one that is about to leave. */
  fits(members: readonly number[]): boolean {
    return [0, ...this.voters].some((without) => this.intendedHolders(without).join() === members.join())
  }

  /** The holders that are still members. A demoted voter keeps its share until the key is dealt again. */
  holdersOf({ holders }: Shared): readonly number[] {
    const { learners, learnersNext } = this.options.memberStatus.configuration.confState
    return holders.filter((id) => this.voters.includes(id) || learners.includes(id) || learnersNext.includes(id))
  }

  /** Whether enough holders can be reached to sign, or to deal the key again. */
  reachesThreshold(shared: Shared): boolean {
    return this.holdersOf(shared).filter((id) => this.isReachable(id)).length >= thresholdOf(shared)
  }

  isReachable(id: number): boolean {
    return id === this.self || this.options.peers.connected(id)
  }

  nameOf(id: number): string {
    return this.options.peers.nameOf(id)
  }

  get operatorCount(): number {
    return this.options.ordering.operators?.length ?? 0
  }

  /** Tells whether a text is signed with the key of the cluster's only operator, with this member's, or with neither. */
  signerOf(text: Uint8Array, signature: Uint8Array): 'operator' | 'self' | undefined {
    const { dataDirectory, ordering } = this.options
    const { keys = nodeKeys } = this.ports
    if (ordering.loneOperator !== undefined && keys.verify(ordering.loneOperator, text, signature)) return 'operator'
    return keys.verify(dataDirectory.keys.pair.publicKeys, text, signature) ? 'self' : undefined
  }

  /** Reads the draws state. Returns undefined while this member has no state or has halted. */
  read<T>(look: (draws: Machine['draws']) => T): T | undefined {
    const { machine, halted } = this.options.memberStatus
    if (machine === undefined || halted) return undefined
    try {
      return look(machine.draws)
    } catch (error) {
      this.options.failed(error)
      return undefined
    }
  }

  get ceremony(): Ceremony | undefined {
    return this.read(({ ceremony }) => ceremonyOf(ceremony, this.cluster))
  }

  /** Binds a dealing to its cluster, round and dealer. */
  contextOf(round: number, dealer: number): Uint8Array {
    return utf8(`${hex(this.cluster)} ${round} ${dealer}`)
  }

  /** Whether this member can run the cryptography. The first call starts the `sharing` port. */
  async isAble(atOnce = false): Promise<boolean> {
    if (this.unable !== '' && !atOnce && this.nowMs < this.tryAtMs) return false
    const reason = (await this.sharing.open())?.slice(0, 200) ?? ''
    if (reason !== '' && reason !== this.unable)
      this.ports.logger.warn({ reason }, 'this member takes no part in draws')
    this.unable = reason
    this.tryAtMs = this.nowMs + unableMs
    return reason === ''
  }

  /**
   * Signs and submits a statement. Resolves when it is applied; rejects if it was not or may not have been. Statements
   * are idempotent.
   */
  submit(method: Statement, fields: ValueMap): Promise<void> {
    const { pair } = this.options.dataDirectory.keys
    const args = signStatement(this.cluster, method, { ...fields, by: this.self }, (text) => pair.sign(text))
    const { cosigning } = this.options
    if (method === 'settle' && cosigning !== undefined) return cosigning.run(method, args, cosignMs)
    const writer = new ByteWriter(args.length + 16)
    encodeCommand(writer, { program: 'nitro draws', method, args })
    return new Promise((resolve, reject) => {
      this.options.submit(writer.take(), {
        completed(_, bytes) {
          const result = decodeResult(bytes)
          if (result.ok) resolve()
          else reject(result.error)
        },
        failed: (_, error) => reject(error),
      })
    })
  }

  /** Resolves when this member has applied all that was committed before the call. */
  catchUp(): Promise<void> {
    if (this.halted) return Promise.reject(stopping())
    return new Promise((resolve, reject) => {
      const failed = (error: unknown): void => reject(asNitroError(error))
      this.options.barrier({ deadlineMs: this.nowMs + barrierMs, run: resolve, failed })
    })
  }

  send(to: number, frame: DrawFrame): boolean {
    return this.options.peers.send(to, 'control', frameKinds.draws, encodeDrawFrame(frame))
  }

  /** Logs and counts an invalid share or signature received from a member. */
  reportFault(member: number, what: string): void {
    this.ports.metrics.add('nitrostate_draws_faults_total')
    this.ports.logger.warn({ member: this.nameOf(member) }, what)
  }
}

export function stopping(): NitroError {
  return new NitroError('Closed', 'the node is stopping', { retryable: true })
}
