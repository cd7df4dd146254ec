/**
 * Finds the commands that cannot do without a deferred flag, and has that flag switched on. Such a request is refused meanwhile, and
 * its client repeats it. The step cannot be undone, so it is taken only for a user who has the permission for the request.
 */
import { NitroError, isNitroError, latin1, utf8 } from '../../../base/index.ts'
import { builtinCommand, checkCommand, decodeFrameCommand, includedVersion } from '../../../execution/index.ts'
import type { BuiltinMethod, CommandHeader, IncludedVersion, Machine, SignedFrame } from '../../../execution/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { isDeferred } from '../members/offers.ts'
import { forEachSigned } from './frame-intake.ts'

export interface DeferredRequestsOptions {
  readonly memberStatus: MemberStatus
  readonly isBft: boolean
  readonly isLacking: (flag: number) => boolean
  readonly isSigned: (frame: SignedFrame) => boolean
  readonly flagOffError: (flag: number, program: string) => NitroError
  readonly firstUseError: (included: IncludedVersion) => NitroError
  readonly hasCaughtUp: () => boolean
}

/** Each method throws the error for a flag that is off, or returns if the request needs no such flag. */
export class DeferredRequests {
  private readonly options: DeferredRequestsOptions

  constructor(options: DeferredRequestsOptions) {
    this.options = options
  }

  checkCommand(row: BuiltinMethod, command: Uint8Array, header: CommandHeader): void {
    if (this.waitsForFlag(row)) this.refuse(row, ({ gate }) => gate.permission(command, header))
  }

  /** Checks a call of a program by name. The first call of an included program needs its flag. */
  checkCall(command: Uint8Array, header: CommandHeader, authorize?: Authorize): void {
    const included = includedVersion(latin1(command, header.nameAt, header.nameEnd))
    if (included === undefined || !this.waitsForFlag(included)) return
    const { deferredFlags, isLeader, leaderId, machine } = this.options.memberStatus
    // An outdated state may lack the flag or a permission, or hold keys that are gone.
    if (machine === undefined || !this.options.hasCaughtUp())
      throw new NitroError('Unavailable', 'this node is catching up with the log')
    if (authorize === undefined) machine.gate.permission(command, header)
    // A frame with a wrong key or signature gets its own error later.
    else if (authorize(machine) === false) return
    machine.firstUse.checkCall(included, latin1(command, header.methodAt, header.methodEnd))
    // A follower may not have applied the last acknowledged write, so its leader decides.
    if (!this.options.isBft && !isLeader && leaderId !== 0 && !this.options.isLacking(included.flag)) return
    deferredFlags.need(included.flag)
    throw this.options.firstUseError(included)
  }

  checkFrame(bytes: Uint8Array): void {
    forEachSigned(bytes, (command) => {
      const header = checkCommand(command)
      const authorize: Authorize = ({ gate, trust }) => {
        const frame = decodeFrameCommand(bytes)
        const user = latin1(utf8(frame.user))
        if (!trust.isKeyOf(user, frame.publicKey) || !this.options.isSigned(frame)) return false
        gate.permission(command, header, user)
        return true
      }
      if (header.program === 0) return this.checkCall(command, header, authorize)
      const row = builtinCommand(header)
      if (this.waitsForFlag(row)) this.refuse(row, authorize)
    })
  }

  private waitsForFlag({ flag }: { readonly flag: number }): boolean {
    return isDeferred(flag) && this.options.memberStatus.machine?.activation.flagOn(flag) !== true
  }

  private refuse({ flag, program }: BuiltinMethod, authorize: Authorize): never {
    const { deferredFlags, machine } = this.options.memberStatus
    if (machine !== undefined && isAuthorized(machine, authorize)) deferredFlags.need(flag)
    throw this.options.flagOffError(flag, program)
  }
}

/** Throws or returns false if a request may not switch a flag on. */
type Authorize = (machine: Machine) => boolean | void

function isAuthorized(machine: Machine, authorize: Authorize): boolean {
  try {
    return authorize(machine) !== false
  } catch (error) {
    if (!isNitroError(error)) throw error
    return false
  }
}
