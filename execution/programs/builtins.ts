/** The built-in programs: finds and runs the method that a command or a query names. */
import { ByteReader, NitroError } from '../../base/index.ts'
import type { Activation } from './activation.ts'
import type { Answer } from '../format/answer-codec.ts'
import type { Auth } from '../auth/auth.ts'
import type { Times, Trust } from '../trust/trust.ts'
import { authMethods, builtinName, builtins, callsBuiltin, flagOfProgram, kvMethods } from '../format/command.ts'
import type { CommandHeader } from '../format/command.ts'
import { queryAuth, runAuth } from './auth.ts'
import { runTrust } from './trust.ts'
import { listDocuments, readDocument } from './document-queries.ts'
import { runDocuments } from './documents.ts'
import { queryDraws, runDraws } from './draws.ts'
import type { Draws } from '../draws/draws.ts'
import { kvCompact, kvDelete, kvGet, kvHistory, kvPut, kvRange } from './kv.ts'
import { listLeases, runLease, timeToLive } from './lease.ts'
import { queryModules, runModules } from './modules.ts'
import type { Modules } from '../modules/modules.ts'
import { runSession } from './session.ts'
import { queryStreams } from './stream-queries.ts'
import { runStreams } from './streams.ts'
import { cell, inspect, listSync } from './sync-queries.ts'
import { runSync } from './sync.ts'
import { activate } from './system.ts'
import { kvRemove, kvTxn, kvWrite } from './txn.ts'
import type { TxnContext } from './txn.ts'
import { documentsFlag, drawsFlag, groundFlag, streamsFlag, wasmFlag } from '../format/flags.ts'
import { errorResult } from '../format/result.ts'
import type { Sessions } from '../sessions/sessions.ts'

/** Users and their roles, and whom the cluster trusts. */
interface Rights {
  readonly auth: Auth
  readonly trust: Trust
}

type Context = TxnContext & { readonly draws: Draws; readonly modules: Modules }

/** Whether a command names the owner as its caller. */
function isOwners({ callerAt, callerEnd }: CommandHeader): boolean {
  return callerAt >= 0 && callerAt === callerEnd
}

export class Builtins {
  private readonly context: Context
  private readonly sessions: Sessions
  private readonly activation: Activation
  private readonly rights: Rights
  private readonly lends: boolean

  /** With `lends`, the next query may overwrite the answer of the query before. */
  constructor(context: Context, sessions: Sessions, activation: Activation, rights: Rights, lends = false) {
    this.lends = lends
    this.rights = rights
    this.context = context
    this.sessions = sessions
    this.activation = activation
  }

  /** Applies a command of a built-in and returns its answer. A NitroError that it throws is an answer, too. */
  run(entry: Uint8Array, header: CommandHeader): Answer {
    const { argsAt, argsEnd, method } = header
    if (header.program === builtins.kv) return this.kv(entry, method, argsAt, argsEnd)
    const flag = flagOfProgram[header.program] as number
    if (flag !== 0 && !this.activation.flagOn(flag)) {
      throw unknownProgram(builtinName(header.program))
    }
    switch (header.program) {
      case builtins.lease:
        return runLease(this.context, method, entry, argsAt, argsEnd)
      case builtins.sync:
        return runSync(this.context, method, entry, argsAt, argsEnd)
      case builtins.system:
        return activate(this.activation, entry, argsAt, argsEnd)
      case builtins.auth:
        return this.runAuth(entry, header)
      case builtins.trust:
        return runTrust(this.rights, method, entry, argsAt, argsEnd, { ...this.times(), byOwner: isOwners(header) })
      case builtins.documents:
        return runDocuments(this.context, method, entry, argsAt, argsEnd)
      case builtins.streams:
        return runStreams(this.context, method, entry, argsAt, argsEnd)
      case builtins.draws:
        return runDraws(this.context.draws, method, entry.subarray(argsAt, argsEnd))
      case builtins.modules:
        return runModules(this.context.modules, method, entry.subarray(argsAt, argsEnd), this.context.leases.logTime)
      default:
        return runSession(this.sessions, method, entry, argsAt, argsEnd)
    }
  }

  /** Answers a query of a built-in; undefined when no built-in has this name. */
  query(program: string, method: string, args: Uint8Array, logTime: number): Uint8Array | undefined {
    const { state, limits } = this.context
    if (program === 'kv' && method === 'get') return this.given(kvGet(state, limits, args))
    if (program === 'kv' && method === 'range') return this.given(kvRange(state, limits, args))
    if (program === 'kv' && method === 'history') return this.given(kvHistory(state, limits, args))
    if (program === 'lease' && method === 'timeToLive') return timeToLive(this.context, args, logTime)
    if (program === 'lease' && method === 'list') return listLeases(this.context, args)
    if (program === 'sync' && method === 'inspect') return inspect(this.context, args, logTime)
    if (program === 'sync' && method === 'list') return listSync(this.context, args, logTime)
    if (program === 'sync' && method === 'cell') return cell(this.context, args)
    if (program === 'nitro documents') {
      if (!this.activation.flagOn(documentsFlag)) throw unknownProgram('documents')
      if (method === 'read') return readDocument(this.context, args)
      if (method === 'list') return listDocuments(this.context, args)
    }
    const answer = this.querySome(program, method, args)
    if (answer !== undefined) return answer
    if (!callsBuiltin(program)) return undefined
    return errorResult(new NitroError('UnknownMethod', '', { details: { program, method } }))
  }

  private querySome(program: string, method: string, args: Uint8Array): Uint8Array | undefined {
    if (program === 'auth') return queryAuth(this.rights.auth, method, args)
    if (program === 'nitro draws') {
      if (!this.activation.flagOn(drawsFlag)) throw unknownProgram('draws')
      return queryDraws(this.context.draws, method, args)
    }
    if (program === 'nitro modules') {
      if (!this.activation.flagOn(wasmFlag)) throw unknownProgram('modules')
      return queryModules(this.context.modules, method, args, this.context.leases.logTime)
    }
    if (program !== 'nitro streams') return undefined
    if (!this.activation.flagOn(streamsFlag)) throw unknownProgram('streams')
    return queryStreams(this.context.streams, method, args)
  }

  private runAuth(entry: Uint8Array, header: CommandHeader): Uint8Array {
    const { argsAt, argsEnd, method } = header
    const { auth, trust } = this.rights
    // Flag 2 gives the owner more than others have.
    const byOwner = isOwners(header) && this.activation.flagOn(groundFlag)
    const answer = runAuth(auth, this.context.limits, method, entry, argsAt, argsEnd, byOwner)
    // What a deleted user had must not count for a later user of the same name.
    if (method === authMethods.userDelete && trust.authority !== undefined) {
      trust.revoke(`user/${new ByteReader(entry, argsAt, argsEnd).string()}`)
    }
    return answer
  }

  private times(): Times {
    const { leases, sync } = this.context
    return { logTime: leases.logTime, wallTime: sync.wallTime }
  }

  private given(lent: Uint8Array): Uint8Array {
    return this.lends ? lent : lent.slice()
  }

  private kv(entry: Uint8Array, method: number, at: number, end: number): Answer {
    const { context } = this
    switch (method) {
      case kvMethods.put:
        return kvPut(context.state, context.limits, entry, at, end)
      case kvMethods.delete:
        return kvDelete(context.state, context.limits, entry, at, end)
      case kvMethods.write:
        return kvWrite(context, entry, at, end)
      case kvMethods.remove:
        return kvRemove(context, entry, at, end)
      case kvMethods.txn:
        return kvTxn(context, entry, at, end)
      default:
        return kvCompact(context.state, entry, at, end)
    }
  }
}

function unknownProgram(program: string): NitroError {
  return new NitroError('UnknownProgram', '', { details: { program } })
}
