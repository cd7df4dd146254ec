/**
 * Finds the commands that cannot do without a deferred flag, and has that flag switched on. Such a request is refused meanwhile, and
 * its client repeats it. The step cannot be undone, so it is taken only for a user who has the permission for the request.
 */
import { isNitroError, latin1, utf8 } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import { builtinCommand, checkCommand, decodeFrameCommand } from '../../../execution/index.ts'
import type { BuiltinMethod, CommandHeader, Machine, SignedFrame } from '../../../execution/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { isDeferred } from '../members/offers.ts'
import { forEachSigned } from './frame-intake.ts'

export interface DeferredRequestsOptions {
  readonly memberStatus: MemberStatus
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
    if (this.waitsForFlag(row)) this.refuse(row, ({ gate }) => gate.permission(command, header))
  }

  checkFrame(bytes: Uint8Array): void {
    forEachSigned(bytes, (command) => {
      const header = checkCommand(command)
      const row = header.program === 0 ? undefined : builtinCommand(header)
      if (row === undefined || !this.waitsForFlag(row)) return
      const frame = decodeFrameCommand(bytes)
      const user = latin1(utf8(frame.user))
      this.refuse(row, ({ gate, trust }) => {
        gate.permission(command, header, user)
        return trust.isKeyOf(user, frame.publicKey) && this.options.isSigned(frame)
      })
    })
  }

  private waitsForFlag({ flag }: BuiltinMethod): boolean {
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
