/**
 * Finds the requests that cannot do without a deferred flag, and has that flag switched on. Such a request is refused meanwhile, and
 * its client repeats it. The step cannot be undone, so it is taken only for a user who has the permission for the request.
 */
import { ByteReader, flagNumbers, isNitroError, latin1, utf8 } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import {
  bftOnlyFlags,
  builtinCommand,
  builtins,
  checkCommand,
  decodeFrameCommand,
  decodeSignedQueryArgs,
  findBuiltinQuery,
  knownFlags,
  signedMethods,
} from '../../../execution/index.ts'
import type { BuiltinMethod, Caller, CommandHeader, Machine, SignedFrame } from '../../../execution/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { isDeferred } from '../members/offers.ts'
import { forEachSigned } from './frame-intake.ts'

const newestFlag = Math.max(...knownFlags.map(({ number }) => number))

export interface DeferredRequestsOptions {
  readonly memberStatus: MemberStatus
  readonly isBft: boolean
  readonly isSigned: (frame: SignedFrame) => boolean
  readonly flagOffError: (flag: number, program: string) => NitroError
}

/** Each method throws the error for a flag that is off, or returns if the request needs no such flag. */
export class DeferredRequests {
  private readonly options: DeferredRequestsOptions

  constructor(options: DeferredRequestsOptions) {
    this.options = options
  }

  checkCommand(row: BuiltinMethod, command: Uint8Array, header: CommandHeader): void {
    const flag = this.missingFlag(row, command, header.argsAt)
    if (flag !== undefined) this.refuse(flag, row, ({ gate }) => gate.permission(command, header))
  }

  checkQuery(row: BuiltinMethod, program: string, method: string, args: Uint8Array, caller: Caller): void {
    const flag = this.missingFlag(row, args, 0)
    if (flag !== undefined) this.refuse(flag, row, ({ gate }) => gate.query(caller, program, method, args))
  }

  checkFrame(bytes: Uint8Array): void {
    forEachSigned(bytes, (command) => {
      const header = checkCommand(command)
      if (header.program === 0) return
      const isRead = header.program === builtins.signed && header.method === signedMethods.query
      const read = isRead ? unlessRefused(() => decodeSignedQueryArgs(command.subarray(header.argsAt))) : undefined
      const row = read === undefined ? builtinCommand(header) : findBuiltinQuery(read.program, read.method)
      const flag = row && this.missingFlag(row, read?.args ?? command.subarray(header.argsAt), 0)
      if (row === undefined || flag === undefined) return
      const frame = decodeFrameCommand(bytes)
      const user = latin1(utf8(frame.user))
      this.refuse(flag, row, ({ auth, gate, trust }) => {
        if (read === undefined) gate.permission(command, header, user)
        else gate.query({ user: frame.user, authRevision: auth.revision }, read.program, read.method, read.args)
        return trust.isKeyOf(user, frame.publicKey) && this.options.isSigned(frame)
      })
    })
  }

  /** Malformed arguments need no flag, and the machine refuses them. */
  private missingFlag({ bft, flag, flagOfArgs }: BuiltinMethod, bytes: Uint8Array, argsAt: number): number | undefined {
    const { isBft, memberStatus } = this.options
    // The newest flag comes on last, and after that no transaction has to be decoded here.
    if (flagOfArgs !== undefined && memberStatus.machine?.activation.flagOn(newestFlag) === true) return undefined
    const ofArgs = flagOfArgs && unlessRefused(() => flagOfArgs(new ByteReader(bytes, argsAt)))
    const needed = Math.max(flag, ofArgs ?? flag)
    if (!isDeferred(needed) || (isBft ? !bft : bftOnlyFlags.includes(needed))) return undefined
    return memberStatus.machine?.activation.flagOn(needed) === true ? undefined : needed
  }

  /** `authorize` throws or returns false if the request may not switch the flag on. */
  private refuse(flag: number, { program }: BuiltinMethod, authorize: (machine: Machine) => boolean | void): never {
    const { deferredFlags, machine } = this.options.memberStatus
    if (machine !== undefined && unlessRefused(() => authorize(machine) !== false) === true) deferredFlags.need(flag)
    // Jobs are added by transactions, which belong to the program kv.
    throw this.options.flagOffError(flag, flag === flagNumbers.jobOptions ? 'queues' : program)
  }
}

function unlessRefused<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch (error) {
    if (!isNitroError(error)) throw error
    return undefined
  }
}
