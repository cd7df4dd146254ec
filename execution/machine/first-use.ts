/**
 * Activates an included program at its first call (ADR 0114). The machine takes this step itself, after it has checked the caller's
 * permission. So no write can come between the check of the prefix and the activation, and no member has to be trusted with it.
 */
import { NitroError, assert, prefixEnd } from '../../base/index.ts'
import type { ErrorCode, ErrorDetails } from '../../base/index.ts'
import { defaultMessage } from '../format/error-messages.ts'
import type { IncludedVersion } from '../format/included-codec.ts'
import { activeVersion } from '../format/program-set.ts'
import type { State } from '../keys/state.ts'
import type { Activation } from '../programs/activation.ts'
import type { Program } from '../user-programs/program.ts'

export class FirstUse {
  private readonly code: readonly Program[]
  private readonly activation: () => Activation
  private readonly state: State

  constructor(code: readonly Program[], activation: () => Activation, state: State) {
    this.code = code
    this.activation = activation
    this.state = state
  }

  /** Throws `UnknownProgram`, as the release before the flag answers, or what {@link checkCall} throws. */
  beforeCall(included: IncludedVersion, method: string): void {
    if (this.isActive(included)) return
    this.requireFlag(included)
    this.checkCall(included, method)
    this.activation().include(included)
  }

  /** A query activates nothing. Before the first call it runs on the empty prefix. Throws `Conflict`. */
  beforeQuery(included: IncludedVersion): void {
    if (!this.isActive(included)) this.checkPrefix(included)
  }

  /** A query in the log needs the flag, because every member must give the same answer. Throws `UnknownProgram`, `Conflict`. */
  beforeVerifiedRead(included: IncludedVersion): void {
    this.requireFlag(included)
    this.beforeQuery(included)
  }

  /** Throws `UnknownMethod` or `Conflict` unless this call would activate the program, once its flag is on. */
  checkCall(included: IncludedVersion, method: string): void {
    const program = this.code.find(({ name }) => name === included.name)
    assert(program !== undefined, 'a machine that runs the calls of an included program has its code')
    if (!Object.hasOwn(program.methods, method)) throw refusal('UnknownMethod', { program: program.name, method })
    this.checkPrefix(included)
  }

  private isActive({ name }: IncludedVersion): boolean {
    return activeVersion(this.activation().active, name) > 0
  }

  private requireFlag({ flag, name: program }: IncludedVersion): void {
    if (!this.activation().flagOn(flag)) throw refusal('UnknownProgram', { program })
  }

  private checkPrefix({ name: program, keyPrefix: prefix }: IncludedVersion): void {
    if (this.state.index.count(prefix, prefixEnd(prefix)) === 0) return
    throw refusal('Conflict', { reason: 'prefixTaken', program, prefix })
  }
}

/** A member also throws these errors before a call enters the log, so they need their message. */
function refusal(code: ErrorCode, details: ErrorDetails): NitroError {
  return new NitroError(code, defaultMessage(code, details), { details })
}
