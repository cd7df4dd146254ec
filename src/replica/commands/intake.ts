/**
 * The entry point for commands and queries on a member. Commands are validated and queued for the next turn of the
 * event loop. Linearizable queries wait for their read barrier.
 */
import { NitroError, isNitroError, latin1, utf8 } from '../../../base/index.ts'
import {
  authFlag,
  bftOnlyFlags,
  builtinCommand,
  builtins,
  checkCommand,
  decodeFrameCommand,
  documentMethods,
  datedOpen,
  featureName,
  findBuiltinQuery,
  isFrame,
  isFrameCommand,
  noFlag,
  notOnBftMessage,
} from '../../../execution/index.ts'
import type {
  Builtin,
  BuiltinMethod,
  Caller,
  CommandHeader,
  IncludedVersion,
  SignedFrame,
} from '../../../execution/index.ts'
import type { Consistency } from '../../api/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { Interruption } from '../ports/interrupter.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { BacklogGuard } from './backlog-guard.ts'
import { DeferredRequests } from './deferred-requests.ts'
import { FrameIntake, forEachSigned } from './frame-intake.ts'
import type { BuiltinHooks, DeployedHooks } from './hooks.ts'
import type { LeasedReads } from './leased-reads.ts'
import type { Proposals } from './proposals.ts'
import type { BarrierWaiter, ReadBarrier } from './reads.ts'
import { recover } from './recover.ts'
import { checkDuringPause } from './write-pause.ts'

export interface IntakeOptions {
  readonly memberStatus: MemberStatus
  readonly proposals: Proposals
  readonly reads: ReadBarrier
  readonly leasedReads: Pick<LeasedReads, 'add'>
  readonly ports: ReplicaPorts
  readonly hooks: Readonly<Partial<Record<Builtin, BuiltinHooks>>>
  readonly deployed: DeployedHooks
  readonly backlogs: Pick<BacklogGuard, 'check'>
  readonly queryInterrupted: (program: string, method: string) => void
  readonly isBft: boolean
  /** Whether the key in a frame has signed it for this cluster. */
  readonly isSigned: (frame: SignedFrame) => boolean
  /** The error for requests while this member's state may be wrong. */
  readonly refusal: () => NitroError | undefined
  /** The error for writes while a second cluster is heard. */
  readonly writeRefusal: () => NitroError | undefined
  /** Whether a member is known to lack a flag. */
  readonly isLacking: (flag: number) => boolean
  /** The error for the first call of an included program while its flag is off. */
  readonly firstUseError: (included: IncludedVersion) => NitroError
  readonly hasCaughtUp: () => boolean
  /** The time of the log, in ms, as far as this node knows it. */
  readonly now: () => number
  /** Schedules a turn of the driver. */
  readonly wake: () => void
  readonly failed: (error: unknown) => void
}

/** A query that waits for its read barrier. One is allocated per read, so it is a single object without closures. */
class WaitingQuery implements BarrierWaiter {
  readonly deadlineMs: number
  private readonly intake: Intake
  private readonly program: string
  private readonly method: string
  private readonly args: Uint8Array
  private readonly owner: CommandOwner
  private readonly tag: number
  private readonly caller: Caller

  constructor(
    intake: Intake,
    deadlineMs: number,
    program: string,
    method: string,
    args: Uint8Array,
    owner: CommandOwner,
    tag: number,
    caller: Caller,
  ) {
    this.deadlineMs = deadlineMs
    this.intake = intake
    this.program = program
    this.method = method
    this.args = args
    this.owner = owner
    this.tag = tag
    this.caller = caller
  }

  run(): void {
    this.intake.answer(this.program, this.method, this.args, this.owner, this.tag, this.caller)
  }

  failed(error: NitroError): void {
    this.owner.failed(this.tag, error)
  }
}

export class Intake {
  private readonly options: IntakeOptions
  private readonly frames: FrameIntake
  private readonly deferred: DeferredRequests

  constructor(options: IntakeOptions) {
    this.options = options
    this.deferred = new DeferredRequests({
      ...options,
      flagOffError: (flag, program) => this.flagOffError(flag, program),
    })
    this.frames = new FrameIntake({
      ...options,
      check: (frame) => this.checkFrame(frame),
      isKnown: (frame) => this.knowsKeyOf(frame),
      propose: (frame, owner, tag) => this.proposeFrame(frame, owner, tag),
    })
  }

  /** Validates and queues a command. `owner` gets the outcome exactly once. */
  submit(command: Uint8Array, owner: CommandOwner, tag: number): void {
    const { proposals, memberStatus, wake } = this.options
    if (memberStatus.halted) return owner.failed(tag, stopping())
    if (isFrameCommand(command)) return this.frames.submit(command, owner, tag)
    if (!this.admit(command, owner, tag, false)) return
    const uses = memberStatus.machine?.sessionUses
    proposals.submit(uses === undefined ? command : datedOpen(command, uses), owner, tag)
    wake()
  }

  private checkFrame(frame: Uint8Array): void {
    this.deferred.checkFrame(frame)
    this.check(frame)
    forEachSigned(frame, (command) => {
      const header = checkCommand(command)
      if (header.program === 0) this.requireActive(latin1(command, header.nameAt, header.nameEnd))
      else this.options.backlogs.check(command, header, () => latin1(utf8(decodeFrameCommand(frame).user)))
    })
  }

  private knowsKeyOf({ publicKey, user }: SignedFrame): boolean {
    const { machine } = this.options.memberStatus
    if (machine === undefined) return false
    const { logTime, trust } = machine
    return trust.isKeyOf(latin1(utf8(user)), publicKey) || trust.isKeyOfOpenInvite(publicKey, logTime)
  }

  private proposeFrame(frame: Uint8Array, owner: CommandOwner, tag: number): void {
    const { memberStatus, proposals, wake } = this.options
    const refusal = memberStatus.halted ? stopping() : this.options.refusal()
    if (refusal !== undefined) return owner.failed(tag, refusal)
    proposals.submit(frame, owner, tag)
    wake()
  }

  /**
   * Returns whether a command may be queued now. If not, a hook queues it later or its owner has been given an error.
   * Validation is essential, because an entry that the machine cannot decode would halt every node. `isForwarded`:
   * another member has already admitted the command.
   */
  admit(command: Uint8Array, owner: CommandOwner, tag: number, isForwarded = true): boolean {
    try {
      const refusal = this.options.refusal()
      if (refusal !== undefined) throw refusal
      const header = this.check(command, true)
      const paused = this.options.writeRefusal()
      if (paused !== undefined) checkDuringPause(command, header, this.options.memberStatus.machine, paused)
      if (header.program === 0) return this.admitNamed(command, header, owner, tag)
      // Voters accept it in the batch of a member, so `check` lets it pass.
      if (header.program === builtins.documents && header.method === documentMethods.foldPart)
        throw new NitroError('InvalidArgument', 'documents are folded by members alone; ask for it with forgetDoc')
      if (isForwarded) return true
      this.options.backlogs.check(command, header)
      const hooks = this.options.hooks[builtinCommand(header).program]
      return hooks?.takeCommand?.(header.method, command, owner, tag) !== true
    } catch (error) {
      if (!isNitroError(error)) throw error
      owner.failed(tag, error)
      return false
    }
  }

  /**
   * The validation of {@link admit} alone, for a command admitted by another member, whose state may be newer. Throws
   * if the command may not enter the log. With `isRequest`, the command comes from a client, and may ask for a deferred flag.
   */
  check(command: Uint8Array, isRequest = false): CommandHeader {
    const header = checkCommand(command)
    const row = header.program === 0 ? undefined : builtinCommand(header)
    if (row !== undefined && isRequest) this.deferred.checkCommand(row, command, header)
    if (row !== undefined) this.requireAvailable(row)
    // A command that names its caller has a format of its own.
    if (header.callerAt >= 0) this.requireFlag(authFlag, 'auth')
    if (row !== undefined)
      this.options.hooks[row.program]?.checkCommand?.(header.method, command.subarray(header.argsAt))
    if (!isFrame(header)) return header
    forEachSigned(command, (inner) => this.checkSigned(inner))
    // The header object is shared, and has been overwritten.
    return checkCommand(command)
  }

  /** The machine refuses what else has no place in a frame, such as a member's statement, and gives a receipt for that. */
  private checkSigned(command: Uint8Array): void {
    if (isFrame(checkCommand(command))) throw new NitroError('InvalidArgument', 'a signed frame holds another frame')
    this.check(command)
  }

  /** Throws unless a built-in method is available: the consensus protocol supports it, and its flag is on. */
  requireAvailable({ bft, flag, program }: BuiltinMethod): void {
    if (this.options.isBft && !bft) throw notWithBft(program)
    if (!this.options.isBft && bftOnlyFlags.includes(flag))
      throw new NitroError('ProtocolMismatch', 'only a cluster that runs BFT has this command')
    if (flag !== noFlag) this.requireFlag(flag, program)
  }

  /**
   * Admits a command of a user program. If no version of the program is active yet, the error is retryable: it may be
   * activated in a moment, so "unknown program" would mislead.
   */
  private admitNamed(command: Uint8Array, header: CommandHeader, owner: CommandOwner, tag: number): boolean {
    const { isLeader, machine } = this.options.memberStatus
    if (machine === undefined) throw repairing()
    const { activation, modules } = machine
    this.deferred.checkCall(command, header)
    if (!activation.offersMore && modules.count === 0) return true
    const name = latin1(command, header.nameAt, header.nameEnd)
    if (modules.has(name)) return !isLeader || !this.options.deployed.holds(name, command, owner, tag)
    this.requireActive(name)
    return true
  }

  private requireActive(program: string): void {
    const { machine } = this.options.memberStatus
    if (machine?.modules.has(program) === false && machine.activation.awaits(program)) throw notActive(program)
  }

  /** Rejects a feature until its flag is on. Members of a release that lacks the flag would halt at such a command. */
  private requireFlag(flag: number, program: string): void {
    const { machine } = this.options.memberStatus
    if (machine === undefined) throw repairing()
    if (!machine.activation.flagOn(flag)) throw this.flagOffError(flag, program)
  }

  /** Returns the error for a flag that is off. It is retryable unless a member is known to lack the flag. */
  private flagOffError(flag: number, program: string): NitroError {
    const needs = `${featureName(program)} need flag ${flag}`
    if (!this.options.isLacking(flag)) {
      const message = `${needs}, which is not in force yet; "nitrostate status" shows whether a member lacks it`
      return new NitroError('Unavailable', message)
    }
    const message = `${needs}, which a member lacks: "nitrostate status" shows which one`
    return new NitroError('UnknownProgram', message, { details: { program } })
  }

  /** Runs a query at the requested consistency. The owner gets the outcome exactly once. */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
    requester: CommandOwner,
    tag: number,
    caller: Caller,
  ): void {
    const { hooks, isBft, ports, reads, memberStatus, wake } = this.options
    if (memberStatus.halted) return requester.failed(tag, stopping())
    const row = findBuiltinQuery(program, method)
    if (this.options.refusal() !== undefined) return this.answer(program, method, args, requester, tag, caller)
    let owner = requester
    if (row !== undefined) {
      if (isBft && !row.bft) return requester.failed(tag, notWithBft(row.program))
      owner =
        hooks[row.program]?.interceptAnswer?.({ method, args, consistency, timeoutMs, caller }, requester) ?? requester
    }
    if (consistency === 'committed') return this.answer(program, method, args, owner, tag, caller)
    const nowMs = ports.clock.monotonicMs()
    const query = new WaitingQuery(this, nowMs + timeoutMs, program, method, args, owner, tag, caller)
    if (consistency === 'leased' && program === 'kv')
      return this.options.leasedReads.add(query, nowMs, method === 'get' ? args : undefined)
    reads.add(query)
    wake()
  }

  /** Answers a query from this node's state. {@link WaitingQuery} calls it once that state is new enough. */
  answer(program: string, method: string, args: Uint8Array, owner: CommandOwner, tag: number, caller: Caller): void {
    if (owner.isFull === true && owner.whenRoom !== undefined) {
      owner.whenRoom(() => this.answer(program, method, args, owner, tag, caller))
      return
    }
    const refusal = this.options.refusal()
    if (refusal !== undefined && !isPartOfLogin(program, method)) return owner.failed(tag, refusal)
    const { machine } = this.options.memberStatus
    const row = findBuiltinQuery(program, method)
    if (row !== undefined) {
      if (row.flag !== noFlag && machine?.activation.flagOn(row.flag) === false) {
        return owner.failed(tag, this.flagOffError(row.flag, row.program))
      }
      if (this.options.hooks[row.program]?.takeQuery?.(method, args, caller, owner, tag) === true) return
    } else if (machine?.modules.has(program) === true) {
      const run = (): void =>
        this[owner.isFull === true ? 'answer' : 'answerNow'](program, method, args, owner, tag, caller)
      return this.options.deployed.query(program, { run, fail: (error) => owner.failed(tag, error) })
    } else if (machine?.activation.awaits(program) === true) {
      return owner.failed(tag, notActive(program))
    } else if (this.options.ports.interrupter !== undefined && machine?.hasProgramsInCode === true) {
      return this.options.ports.interrupter.run(
        () => {
          if (owner.isFull === true && owner.whenRoom) this.answer(program, method, args, owner, tag, caller)
          else this.answerNow(program, method, args, owner, tag, caller)
        },
        (error) => owner.failed(tag, this.queryFailed(program, method, error)),
      )
    }
    this.answerNow(program, method, args, owner, tag, caller)
  }

  /** Handles a query that has ended without a result, and returns the error for its caller. */
  private queryFailed(program: string, method: string, error: unknown): NitroError {
    const { failed, memberStatus, ports } = this.options
    if (!(error instanceof Interruption)) {
      failed(error)
      return stopping()
    }
    recover(memberStatus.machine, ports.interrupter, failed)
    this.options.queryInterrupted(program, method)
    ports.logger.error({ program, method, limit: error.limit }, 'a query was interrupted')
    const message = `${program}.${method} took too much ${error.limit}, and was interrupted: look for an endless loop`
    return new NitroError('CallInterrupted', message, { details: { program, method } })
  }

  private answerNow(
    program: string,
    method: string,
    args: Uint8Array,
    owner: CommandOwner,
    tag: number,
    caller: Caller,
  ): void {
    const { halted, machine } = this.options.memberStatus
    if (halted) return owner.failed(tag, stopping())
    if (machine === undefined) return owner.failed(tag, repairing())
    this.options.ports.metrics.add('nitrostate_server_reads_total')
    const result = machine.explained(machine.query(program, method, args, this.options.now(), caller))
    if (machine.damage === undefined) {
      if (owner.completedLent === undefined) owner.completed(tag, result.slice())
      else owner.completedLent(tag, result)
      return
    }
    owner.failed(tag, new NitroError('Unavailable', 'this node met damaged state and repairs it'))
    this.options.failed(machine.damage)
  }

  /** Starts a read barrier if reads are waiting. Called once per turn. */
  turn(): void {
    const { reads, memberStatus } = this.options
    if (reads.waiting && memberStatus.leaderId !== 0) reads.start()
  }
}

/** An operator must be able to log in to a member whose state differs, even if the log stands still. */
function isPartOfLogin(program: string, method: string): boolean {
  return program === 'auth' && method === 'status'
}

function notWithBft(program: string): NitroError {
  return new NitroError('ProtocolMismatch', notOnBftMessage(program), { details: { program } })
}

function notActive(program: string): NitroError {
  return new NitroError('Unavailable', `${program} is not in force yet: not every member is known to offer it`, {
    executed: 'no',
    retryable: true,
  })
}

/** The error of a node that is repairing its state: it can't serve reads, or check whether a program is active. */
function repairing(): NitroError {
  return new NitroError('Unavailable', 'this node is repairing its state', { executed: 'no', retryable: true })
}

function stopping(): NitroError {
  return new NitroError('Closed', 'the node is stopping', { executed: 'no', retryable: true })
}
