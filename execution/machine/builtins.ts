/**
 * Dispatches the commands and queries of built-in programs to the handlers listed in `../dispatch/`. Permissions must
 * already have been checked.
 */
import { ByteReader, NitroError } from '../../base/index.ts'
import type { Answer } from '../format/answer-codec.ts'
import type { CommandHeader } from '../format/command.ts'
import type { SignedQuery } from '../format/signed-codec.ts'
import { builtinCommand, builtinQuery } from '../dispatch/all.ts'
import type { BuiltinMethod } from '../dispatch/all.ts'
import { priceOfQuery } from '../dispatch/query-prices.ts'
import { noFlag } from '../dispatch/row.ts'
import type { BuiltinContext } from '../dispatch/row.ts'

export class Builtins {
  private readonly context: BuiltinContext
  private readonly lendsAnswers: boolean

  /** With `lendsAnswers`, the next query may overwrite the answer of the query before. */
  constructor(context: BuiltinContext, lendsAnswers = false) {
    this.context = context
    this.lendsAnswers = lendsAnswers
  }

  /** Applies a command and returns its answer. A NitroError that it throws is an answer, too. */
  run(entry: Uint8Array, header: CommandHeader): Answer {
    const row = builtinCommand(header)
    this.requireFlag(row)
    const { isOrder } = this.context.sender
    const isFromOwner = isOrder || (header.callerAt >= 0 && header.callerAt === header.callerEnd)
    if (row.operatorsOnly === true && !isOrder)
      throw new NitroError('PermissionDenied', 'only the operators can order this, with their signatures')
    if (row.membersOnly === true && !isFromOwner)
      throw new NitroError('PermissionDenied', 'only members may send this command')
    return row.handler(this.context, new ByteReader(entry, header.argsAt, header.argsEnd), isFromOwner)
  }

  /** Answers a query, or returns undefined if no built-in program has this name. */
  query(program: string, method: string, args: Uint8Array, nowMs: number): Uint8Array | undefined {
    const row = builtinQuery(program, method)
    if (row === undefined) return undefined
    this.requireFlag(row)
    const answer = row.handler(this.context, args, nowMs)
    return row.reusesBuffer === true && !this.lendsAnswers ? answer.slice() : answer
  }

  /** Answers a query in the log, after it has reserved its fuel. Returns undefined if no built-in program has this name. */
  verifiedRead({ program, method, args }: SignedQuery): Uint8Array | undefined {
    const { context } = this
    const row = builtinQuery(program, method)
    if (row === undefined) return undefined
    this.requireFlag(row)
    const price = priceOfQuery(row.program, method)
    if (price === undefined)
      throw new NitroError('InvalidArgument', '', { details: { reason: 'notVerifiable', program, method } })
    if (context.meter.isOn) price(context, args)
    return row.handler(context, args, context.leases.logTime)
  }

  private requireFlag({ flag, program }: BuiltinMethod): void {
    if (flag === noFlag || this.context.activation.flagOn(flag)) return
    throw new NitroError('UnknownProgram', '', { details: { program } })
  }
}
