/**
 * Where commands and reads enter a group. Commands are checked and wait for the next turn; reads wait for their read barrier.
 */
import { NitroError, isNitroError, latin1 } from '../../../base/index.ts'
import {
  authFlag,
  builtinName,
  builtins,
  calledName,
  checkCommand,
  datedOpen,
  drawsFlag,
  flagOfProgram,
  moduleMethods,
  streamsFlag,
  wasmFlag,
} from '../../../execution/index.ts'
import type { Caller, CommandHeader } from '../../../execution/index.ts'
import type { Consistency } from '../../api/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { Standing } from '../members/standing.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { Proposals } from './proposals.ts'
import type { BarrierWaiter, ReadBarrier } from './reads.ts'
import { StreamReads } from './stream-reads.ts'

/** What draws need of commands and queries on their way in. */
export interface DrawsIntake {
  /** Throws unless a command may enter the log. */
  check(method: number, args: Uint8Array): void
  /** Gives whom the machine shall answer in place of `owner`. */
  begin(
    method: string,
    args: Uint8Array,
    timeoutMs: number,
    owner: CommandOwner,
    unflagged: () => NitroError,
  ): CommandOwner
}

/** What deployed programs need of commands and queries on their way in. Whoever is given an owner tells it of the outcome. */
export interface ModulesIntake {
  /** Checks the module of a deploy, and then queues the command. */
  deploy(command: Uint8Array, owner: CommandOwner, tag: number): void
  /** Checks a module, and answers. */
  check(args: Uint8Array, caller: Caller, owner: CommandOwner, tag: number): void
  /** At the leader: whether a call has to wait for its program's share of time, and will be queued then. */
  holds(name: string, command: Uint8Array, owner: CommandOwner, tag: number): boolean
  /** Lets a query run when its module is ready, and its program has time. */
  query(name: string, waiter: { run(): void; fail(error: NitroError): void }): void
}

export interface IntakeOptions {
  readonly standing: Standing
  readonly proposals: Proposals
  readonly reads: ReadBarrier
  readonly ports: ReplicaPorts
  readonly draws: DrawsIntake
  readonly modules: ModulesIntake
  /** Programs that this cluster can't have. */
  readonly impossible: ReadonlySet<string>
  /** Whether a member is known to lack a flag. */
  readonly isLacking: (flag: number) => boolean
  /** The time of the log, in ms, as far as this node knows it. */
  readonly now: () => number
  /** Begins a turn soon. */
  readonly wake: () => void
  readonly failed: (error: unknown) => void
}

/** A query that waits for its read barrier. All its data is in one object, because there are as many of these as reads. */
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
  readonly streamReads: StreamReads
  private readonly options: IntakeOptions
  /** The programs that this cluster can't have, by what queries call them. Whoever asks `auth` is told that there are no users. */
  private readonly unanswered: ReadonlyMap<string, string>

  constructor(options: IntakeOptions) {
    this.options = options
    const names = [...options.impossible].filter((name) => name !== 'auth')
    this.unanswered = new Map(names.map((name) => [calledName(name), name]))
    this.streamReads = new StreamReads({
      ...options.ports,
      machine: () => options.standing.machine,
      unflagged: () => this.unflagged(streamsFlag, 'streams'),
      answer: (method, args, owner, tag, caller) => this.answer('nitro streams', method, args, owner, tag, caller),
    })
  }

  /** Puts a command on its way; `owner` hears of the outcome exactly once. */
  submit(command: Uint8Array, owner: CommandOwner, tag: number): void {
    const { proposals, standing, wake } = this.options
    if (standing.halted) return owner.failed(tag, stopping())
    if (!this.admit(command, owner, tag, false)) return
    const uses = standing.machine?.sessionUses
    proposals.submit(uses === undefined ? command : datedOpen(command, uses), owner, tag)
    wake()
  }

  /**
   * Whether a command may come into the log at once; if not, it is queued later or its owner is told. An entry that the machine could not
   * read would halt every node. `isPassedOn`: another member has admitted it.
   */
  admit(command: Uint8Array, owner: CommandOwner, tag: number, isPassedOn = true): boolean {
    try {
      const header = this.check(command)
      if (header.program === 0) return this.admitNamed(command, header, owner, tag)
      if (header.program !== builtins.modules || header.method !== moduleMethods.deploy || isPassedOn) return true
      this.options.modules.deploy(command, owner, tag)
      return false
    } catch (error) {
      if (!isNitroError(error)) throw error
      owner.failed(tag, error)
      return false
    }
  }

  /** As {@link admit}, for a command that another member has admitted, whose state may be newer. Throws if it may not come into the log. */
  check(command: Uint8Array): CommandHeader {
    const header = checkCommand(command)
    if (this.options.impossible.size > 0) this.refuseImpossible(header.program)
    if (header.callerAt >= 0) this.refuseUnflagged(authFlag, 'auth')
    const flag = flagOfProgram[header.program] ?? 0
    if (flag === 0) return header
    this.refuseUnflagged(flag, builtinName(header.program))
    if (header.program === builtins.draws) this.options.draws.check(header.method, command.subarray(header.argsAt))
    return header
  }

  private refuseImpossible(program: number): void {
    const name = program === 0 ? '' : builtinName(program)
    if (this.options.impossible.has(name)) throw notWithBft(name)
  }

  /** Refuses, as retryable, a program of which no version is in force yet: it may be in force in a moment, so `unknown` would mislead. */
  private admitNamed(command: Uint8Array, header: CommandHeader, owner: CommandOwner, tag: number): boolean {
    const { isLeader, machine } = this.options.standing
    if (machine === undefined) throw repairing()
    const { activation, modules } = machine
    if (!activation.offersMore && modules.count === 0) return true
    const name = latin1(command, header.nameAt, header.nameEnd)
    if (modules.has(name)) return !isLeader || !this.options.modules.holds(name, command, owner, tag)
    if (activation.awaits(name)) throw notActive(name)
    return true
  }

  /** Refuses what a flag brings until it is on: members of a release that lacks the flag would halt at such a command. */
  private refuseUnflagged(flag: number, program: string): void {
    if (this.options.standing.machine?.activation.flagOn(flag) !== true) throw this.unflagged(flag, program)
  }

  /** Asking again is worth it unless a member is known to hold the flag back. Earlier flags are waited for in any case. */
  private unflagged(flag: number, program: string): NitroError {
    if (flag < streamsFlag || !this.options.isLacking(flag)) return notActive(program)
    const message = `${program} need flag ${flag}, which a member lacks: "nitrostate status" shows which one`
    return new NitroError('UnknownProgram', message, { details: { program } })
  }

  /** Throws unless the log takes draws. */
  mustHaveDraws(): void {
    this.refuseImpossible(builtins.draws)
    this.refuseUnflagged(drawsFlag, 'draws')
  }

  private readonly withoutDraws = (): NitroError => this.unflagged(drawsFlag, 'draws')

  /** Runs a query at the wished consistency; `owner` hears of the outcome exactly once. */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
    asker: CommandOwner,
    tag: number,
    caller: Caller,
  ): void {
    const { ports, reads, standing, wake } = this.options
    let owner = asker
    if (program === 'nitro streams')
      owner = this.streamReads.begin({ method, args, consistency, timeoutMs, caller }, asker)
    else if (program === 'nitro draws')
      owner = this.options.draws.begin(method, args, timeoutMs, asker, this.withoutDraws)
    if (standing.halted) return owner.failed(tag, stopping())
    const impossible = this.unanswered.get(program)
    if (impossible !== undefined) return owner.failed(tag, notWithBft(impossible))
    if (consistency === 'committed') return this.answer(program, method, args, owner, tag, caller)
    const deadlineMs = ports.clock.monotonicMs() + timeoutMs
    reads.add(new WaitingQuery(this, deadlineMs, program, method, args, owner, tag, caller))
    wake()
  }

  /** Answers a query from this node's state. {@link WaitingQuery} calls it once that state is new enough. */
  answer(program: string, method: string, args: Uint8Array, owner: CommandOwner, tag: number, caller: Caller): void {
    if (owner.isFull === true && owner.whenRoom !== undefined) {
      owner.whenRoom(() => this.answer(program, method, args, owner, tag, caller))
      return
    }
    const { machine } = this.options.standing
    if (machine?.modules.has(program) === true) {
      const run = (): void =>
        this[owner.isFull === true ? 'answer' : 'answerNow'](program, method, args, owner, tag, caller)
      this.options.modules.query(program, { run, fail: (error) => owner.failed(tag, error) })
    } else if (program === 'nitro modules' && machine?.activation.flagOn(wasmFlag) === false) {
      owner.failed(tag, this.unflagged(wasmFlag, 'modules'))
    } else if (program === 'nitro modules' && method === 'check') this.options.modules.check(args, caller, owner, tag)
    else if (machine?.activation.awaits(program) === true) owner.failed(tag, notActive(program))
    else this.answerNow(program, method, args, owner, tag, caller)
  }

  private answerNow(
    program: string,
    method: string,
    args: Uint8Array,
    owner: CommandOwner,
    tag: number,
    caller: Caller,
  ): void {
    const { halted, machine } = this.options.standing
    if (halted) return owner.failed(tag, stopping())
    if (machine === undefined) return owner.failed(tag, repairing())
    this.options.ports.metrics.add('nitrostate_server_reads_total')
    const result = machine.query(program, method, args, this.options.now(), caller)
    if (machine.damage === undefined) {
      if (owner.completedLent === undefined) owner.completed(tag, result.slice())
      else owner.completedLent(tag, result)
      return
    }
    owner.failed(tag, new NitroError('Unavailable', 'this node met damaged state and repairs it'))
    this.options.failed(machine.damage)
  }

  /** Asks for a read barrier if reads wait; once a turn. */
  turn(): void {
    const { reads, standing } = this.options
    if (reads.waiting && standing.leaderId !== 0) reads.start()
  }
}

function notWithBft(program: string): NitroError {
  return new NitroError('ProtocolMismatch', `a cluster that runs BFT has no ${program}`, { details: { program } })
}

function notActive(program: string): NitroError {
  return new NitroError('Unavailable', `${program} is not in force yet: not every member offers it, or was asked`, {
    executed: 'no',
    retryable: true,
  })
}

/** The error of a node without state: it can't read, and can't tell whether a program is in force. */
function repairing(): NitroError {
  return new NitroError('Unavailable', 'this node is repairing its state', { executed: 'no', retryable: true })
}

function stopping(): NitroError {
  return new NitroError('Closed', 'the node is stopping', { executed: 'no', retryable: true })
}
