/**
 * Runs the commands of a signed frame, one at a time, and collects their results. Voters have verified the signature.
 * Each command pays, is checked and finds its session by itself, since the command before it may have changed all of that.
 */
import { NitroError, isNitroError, latin1, utf8 } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { builtinCommand } from '../dispatch/all.ts'
import { sendersOf } from '../dispatch/senders.ts'
import { answerBytes } from '../format/answer-codec.ts'
import type { Answer } from '../format/answer-codec.ts'
import { CommandHeader, builtins, decodeCommandHeader, signedMethods } from '../format/command.ts'
import { errorResult } from '../format/result.ts'
import { FrameAnswerWriter, decodeSignedQueryArgs, isFrame, signedLimits } from '../format/signed-codec.ts'
import type { FrameResult, SignedFrame, SignedQuery } from '../format/signed-codec.ts'
import { prices } from '../fuel/prices.ts'
import type { FrameSigner } from '../signed/sender.ts'
import { SignedSession } from '../signed/session-record.ts'
import { notStored } from '../signed/sessions.ts'
import type { Trust } from '../trust/trust.ts'
import type { Billing } from './billing.ts'
import type { NamedPrograms } from './named-programs.ts'
import type { MachineParts } from './parts.ts'

const answerIsFull = errorResult(new NitroError('Overloaded', '', { details: { resource: 'answer' } }))
const unknownKey = errorResult(new NitroError('AuthFailed', '', { details: { reason: 'key' } }))
const misplaced = (reason: string): Uint8Array =>
  errorResult(new NitroError('InvalidArgument', '', { details: { reason } }))
const refusals = {
  notForFrames: misplaced('notForFrames'),
  namesCaller: misplaced('namesCaller'),
  needsSession: misplaced('needsSession'),
  takesNoSession: misplaced('takesNoSession'),
} as const

/** What a frame needs of the machine. */
export interface FrameContext {
  readonly parts: MachineParts
  readonly auth: Auth
  readonly trust: Trust
  readonly billing: Billing
  readonly programs: NamedPrograms
  /** The answer to a call of a module that has used up its share of the entry. */
  deferralOf(program: string): Uint8Array | undefined
  /** Checks the signer's permissions and runs a command, or the verified read that it carries. */
  run(command: Uint8Array, header: CommandHeader, query: SignedQuery | undefined): Answer
}

/** A command of a frame, decoded. */
interface Inner {
  readonly command: Uint8Array
  readonly header: CommandHeader
  readonly query?: SignedQuery | undefined
  /** The name of the user's program that it calls or asks; otherwise a name that no such program has. */
  readonly program: string
  /** What it gets whatever the state is. */
  readonly refusal: Uint8Array | undefined
}

export class FrameRun {
  private readonly context: FrameContext
  private readonly commands: readonly Uint8Array[]
  private readonly signer: FrameSigner
  private readonly answer = new FrameAnswerWriter()
  /** The size of the results that are certain to be the same on all members. */
  private replicatedBytes = 0
  private next = 0

  constructor({ user, publicKey, commands }: SignedFrame, context: FrameContext) {
    this.context = context
    this.commands = commands
    this.signer = { user, name: latin1(utf8(user)), publicKey }
  }

  /** Runs the next command, and after the last one returns the frame's answer. An interrupted step can be begun anew. */
  step(): Uint8Array | undefined {
    const inner = decodeInner(this.commands[this.next] as Uint8Array)
    const { billing, parts } = this.context
    const { command, header, program, query } = inner
    const noFuel = billing.admit(command, header, command.length, program)
    if (noFuel !== undefined) this.add(notStored(noFuel))
    else {
      parts.sender.signer = this.signer
      const outcome = this.runOnce(inner)
      parts.sender.signer = undefined
      const isOfCode = query !== undefined && this.context.programs.inCode.has(program)
      billing.settle(command.length, isOfCode ? 0 : outcome.result, this.surchargeOf(inner, isOfCode))
      if (isOfCode) this.addUnreplicated(outcome)
      else this.add(outcome)
    }
    return ++this.next === this.commands.length ? this.answer.take() : undefined
  }

  private runOnce({ command, header, query, program, refusal }: Inner): FrameResult {
    const { context, signer } = this
    const { signedSessions } = context.parts
    if (refusal !== undefined) return notStored(refusal)
    if (!needsNoKey(header) && !this.hasKnownKey()) return notStored(unknownKey)
    if (this.replicatedBytes >= signedLimits.frameAnswerBytes) return notStored(answerIsFull)
    const deferral = context.deferralOf(program)
    if (deferral !== undefined) return notStored(deferral)
    if (header.sessionAt < 0) return notStored(answerBytes(context.run(command, header, query)))
    const session = signedSessions.admit(signer.name, command, header)
    if (!(session instanceof SignedSession)) return session
    return signedSessions.answer(session, command, header, context.run(command, header, undefined))
  }

  private hasKnownKey(): boolean {
    const { auth, trust } = this.context
    const { name, publicKey } = this.signer
    return auth.users.has(name) && trust.isKeyOf(name, publicKey)
  }

  /** It is charged after the command, so that a call which is interrupted and begun anew pays once. */
  private surchargeOf({ command }: Inner, isQueryOfCode: boolean): number {
    const forFrame = this.next === 0 ? prices.frame : 0
    return (
      forFrame + prices.signedCommand + prices.signedByte * command.length + (isQueryOfCode ? prices.queryOfCode : 0)
    )
  }

  private add({ isStored, result }: FrameResult): void {
    this.replicatedBytes += result.length
    this.answer.add(isStored, result)
  }

  /**
   * Nothing obliges a query of a program in code to be deterministic. So its result affects neither fuel nor other
   * commands: if members differ, they make no receipt, but their states stay equal.
   */
  private addUnreplicated({ result }: FrameResult): void {
    this.answer.add(false, this.answer.sizeBytes < signedLimits.frameAnswerBytes ? result : answerIsFull)
  }
}

function decodeInner(command: Uint8Array): Inner {
  const header = new CommandHeader()
  try {
    decodeCommandHeader(command, 0, command.length, header)
    const isQuery = header.program === builtins.signed && header.method === signedMethods.query
    const query = isQuery ? decodeSignedQueryArgs(command.subarray(header.argsAt)) : undefined
    const program = query?.program ?? latin1(command, header.nameAt, header.nameEnd)
    return { command, header, query, program, refusal: refusalOf(header, isQuery) }
  } catch (thrown) {
    if (!isNitroError(thrown, 'MalformedFrame')) throw thrown
    return { command, header: new CommandHeader(), program: '', refusal: errorResult(thrown) }
  }
}

function refusalOf(header: CommandHeader, isQuery: boolean): Uint8Array | undefined {
  // Voters check the commands of members where they stand in an entry, so none may hide in a frame.
  if (isFrame(header) || sendersOf(header) === 'member') return refusals.notForFrames
  if (header.callerAt >= 0) return refusals.namesCaller
  const isRepeatable = isQuery || header.program === builtins.session || needsNoKey(header)
  if (header.sessionAt < 0) return isRepeatable ? undefined : refusals.needsSession
  return isRepeatable ? refusals.takesNoSession : undefined
}

function needsNoKey(header: CommandHeader): boolean {
  return header.program !== 0 && builtinCommand(header).needsNoKey === true
}
